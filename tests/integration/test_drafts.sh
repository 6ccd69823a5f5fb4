#!/bin/bash
# read, info and diff take a text file in place of an RFC. Nothing of it is stored or sent.
# shellcheck source=tests/integration/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/integration/lib_mcp.sh
. "$(dirname "$0")/lib_mcp.sh"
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
has info.log 'draft-04.txt  Quagga Post' 'This is no RFC' 'Obsoletes     8610' 'Normative     8610' 'May 2024'
has_not info.log draft-bird Errata Status
expect 0 two diff draft-03.txt#1 draft-04.txt
has two.log 'draft-03.txt#1 Feeding -> draft-04.txt#1' 'MUST became SHOULD'
expect 0 borrowed diff 8610#1 draft-04.txt
has borrowed.log '[-pigeon-] {+quagga+}' 'MAY became SHOULD'

echo "nothing of the file reaches a peer or the disk"
has holder.err 8610
! grep -rqi 'quagga\|draft-0\|100000000' holder.err holder.state "$work/home" || fail "the draft has left its place"

echo "an RFC comes before a file, and a bare word is no file"
cp draft-04.txt rfc8610.txt
cp draft-04.txt notes
expect 0 rfc read rfc8610.txt
has_not rfc.log quagga
expect 2 bare read notes
expect 2 number read 100000000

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
read ./lost.txt|there is no such file
read picture.txt|it is no text file
info empty.txt|it is empty
read ./holder.rfcs|it is a directory
read draft-04.txt#7|it has no section 7
diff draft-04.txt|name two places
info draft-04.txt --bibtex|without --bibtex
END

echo "an assistant cannot name a file"
start mcp mcp
call mcp read '{"rfc":"./draft-04.txt"}' '"isError":true'
has_not reply.log quagga
