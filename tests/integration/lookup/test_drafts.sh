#!/bin/bash
# read, info and diff take a text file in place of an RFC. Nothing of it is stored or sent.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

draft() { # LEVEL
    printf '%s\n' 'Loft Working Group                           A. Bird' 'Internet-Draft                               Example' \
        'Obsoletes: 8610 (if approved)               May 2024' '' '' '                              Quagga Post' \
        '                           draft-bird-post-04' ''
    printf '%s\n\n   %s\n\n' '1.  Feeding' "Give each quagga millet, barley and clean water at dawn.  Keepers $1 wash the bowl." \
        '1.1.  Loads' 'load = 1*DIGIT "g"' '2.  Normative References' '[RFC8610]  Bird, A., "Pigeon Post", RFC 8610, June 2001.'
}
draft MUST >draft-03.txt
draft SHOULD >draft-04.txt
mkdir holder.rfcs
draft MAY | sed 's/quagga/pigeon/i' >holder.rfcs/rfc8610.txt
start_rs rs
start_peer holder --trace
offer holder 1
export P2PDI_RS=$rs

expect 0 section read ./draft-04.txt#1.1
has section.log 'load = '
has_not section.log quagga
expect 0 words draft-04.txt section 1.1
cmp -s section.log words.log || fail "the words behind a file name no section"
expect 0 list read draft-04.txt --requirements
has list.log '- [ ] draft-04.txt#1: Keepers SHOULD wash the bowl.'
expect 0 json read draft-04.txt#1 --json
has json.log '"rfc":0,"file":"draft-04.txt","section":"1"'
expect 0 info info draft-04.txt
has info.log 'draft-04.txt  Quagga Post' 'This is not an RFC' 'Obsoletes     8610' 'Normative     8610' 'May 2024'
has_not info.log draft-bird Errata Status
expect 0 two diff draft-03.txt#1 draft-04.txt
has two.log 'draft-03.txt#1 Feeding -> draft-04.txt#1' 'MUST became SHOULD'
expect 0 borrowed diff 8610#1 draft-04.txt
has borrowed.log '[-pigeon-] {+quagga+}' 'MAY became SHOULD'

echo "nothing of the file reaches a peer or the disk"
has holder.err 8610
! grep -rqi 'quagga\|draft-0\|100000000' holder.err holder.state "$work/home" || fail "the draft has left its place"

echo "a file stands for an RFC only if it has its text, and a bare word is no file"
for name in rfc8610.txt 04.txt notes; do cp draft-04.txt "$name"; done
expect 0 edited read rfc8610.txt
has edited.log quagga
has edited.err 'differs from RFC 8610, whose status is '"'unknown'"
expect 0 version info ./04.txt
has version.log Quagga
has_not version.err 'RFC 4'
sed $'s/$/\r/' holder.rfcs/rfc8610.txt >rfc8610.txt
expect 0 rfc read rfc8610.txt --json
has rfc.log '"rfc":8610'
expect 0 copy diff 8610 rfc8610.txt
has copy.log 'same     8610#1'
has_not copy.log changed
expect 2 itself diff 8610 8610
expect 2 bare read notes
expect 2 number read 100000000

echo "a grammar need not say ABNF, but CDDL is none"
expect 0 grammar read draft-04.txt --grammar
has grammar.log 'load = '
printf '%s\n\n' 'This is CDDL.' '   food = "millet" / "barley"' >cddl.txt
expect 4 cddl read cddl.txt --grammar
has cddl.err food
echo '   Food ::= TEXTUAL-CONVENTION DESCRIPTION "millet"' >mib.txt
expect 4 mib read mib.txt --grammar

echo "any name of a file stays text"
cp draft-04.txt $'a#*b*\e[31m.txt'
expect 0 odd read $'a#*b*\e[31m.txt#1' --requirements
has odd.log 'a#\*b\*'
has_not odd.log $'\e'

echo "what cannot be read is said"
printf '\x89PNG\r\n\x1a\n\0\0\0\rIHDR' >picture.txt
: >empty.txt
while IFS='|' read -r arguments why; do
    read -ra words <<<"$arguments"
    expect 2 refused "${words[@]}"
    has refused.err "$why"
done <<'END'
read ./lost.txt|no such file exists
read picture.txt|not a text file
info empty.txt|file is empty
read ./holder.rfcs|it is a directory
read draft-04.txt#7|it has no section 7
diff draft-04.txt|expected two RFCs, sections or existing files
info draft-04.txt --bibtex|cannot be used with --bibtex
END

echo "an assistant cannot name a file"
start mcp mcp
call mcp read '{"rfc":"./draft-04.txt"}' '"isError":true'
has_not reply.log quagga

# A draft is read like an RFC: CRLF and Windows-1252 work, and other conversions are named.
printf '\xef\xbb\xbfDraft\r\n\r\n1.  Caf\xe9\r\n\r\n   Text.\r\n' >draft-saved-00.txt
expect 0 saved read ./draft-saved-00.txt#1 --rs "$rs"
has saved.log 'Café'
printf 'Draft\r\r1.  Use\r' >draft-saved-00.txt
expect 2 saved read ./draft-saved-00.txt --rs "$rs"
has saved.err 'CR line endings'
printf 'Draft\n\n1.  Use\n' | iconv -t UTF-16LE >draft-saved-00.txt
expect 2 saved read ./draft-saved-00.txt --rs "$rs"
has saved.err 'UTF-16'
