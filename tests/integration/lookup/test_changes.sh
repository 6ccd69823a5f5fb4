#!/bin/bash
# Does a rule still hold? Updates beside hits, diff, the section on changes, and the date of an old index: in a library, on
# its pages, for an assistant, and on an empty machine.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# text NUMBER TITLE [HEADING WORDS]...: writes an RFC into full.rfcs.
text() {
    {
        printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $1" \
            'Category: Informational                June 2001' '' '' "       $2" ''
        printf '%s\n\n   %s\n\n' "${@:3}"
    } >"full.rfcs/rfc$1.txt"
}
# index DATE: RFC 8620 replaces RFC 8610, and three others update it.
index() {
    printf '%s\n\n' "(CREATED ON: $1.)"
    printf '%s A. Bird. June 2001. (Format: TXT) %s (Status: PROPOSED STANDARD) (DOI: x)\n\n' \
        '8610 Pigeon Post.' '(Obsoleted by RFC8620)' \
        '8620 Pigeon Post.' '(Obsoletes RFC8610) (Updated by RFC8630, RFC8631, RFC8632)' \
        '8630 Colours.' '(Updates RFC8620)' '8631 Lighter Loads.' '(Updates RFC8620)' \
        '8632 Capsule Weight Limit.' '(Updates RFC8620)' '8640 Lofts.' ''
}
food='Give each bird millet, barley and clean water at dawn.'
mkdir full.rfcs
text 8610 'Pigeon Post' '1.  Feeding' "$food  Keepers MUST wash the bowl." '2.  Hawks' 'Nobody can stop raptors.'
text 8620 'Pigeon Post' '1.  Rings' 'A numbered ring goes around the left leg.' \
    '2.  Diet' "${food/barley/$hostile}  Keepers SHOULD wash the bowl." \
    '3.  Cargo' 'A capsule has a weight limit of nine grams, and a ribbon.' '4.  Changes from RFC 8610' 'Hawks are extinct.'
text 8630 Colours '1.  Paint' 'Birds are grey.' '2.  Red' 'Section 1 of RFC 8620 is replaced: it is red.'
text 8631 'Lighter Loads' '1.  Introduction' 'Nine grams are too much for a bird with a ribbon.'
text 8632 'Capsule Weight Limit' '1.  Capsule Weight Limit' 'The capsule weight limit is two grams.'
text 8640 Lofts '1.  Birds' 'The capsule weight limit [RFC8620] holds.  So the capsule weight limit [RFC8620] is known.'
index 01/02/2020 >full.rfcs/rfc-index.txt
old='status as of 2020-01-02'
start_rs rs
export P2PDI_RS=$rs

asks() { # ARGUMENT...: where the answers come from
    expect 0 named search -n 1 numbered ring "$@"
    has named.log 'RFC 8620' '!! This section may be updated by RFC 8630#2 (found by p2pdi)'
    has named.err "$old"
    has_not named.err 'may have been replaced'
    expect 0 found search -n 1 --json nine grams ribbon "$@"
    has found.log '"rfc":8620' '"updated_by":[{"rfc":8631}'
    expect 0 plain search -n 1 nine grams ribbon "$@"
    has plain.log '    See also RFC 8631'
    has_not plain.log '!!'
    expect 0 topic search ribbon "$@"
    has_not topic.log 'See also'
    expect 0 lifted search -n 1 capsule weight limit "$@"
    has lifted.log 'RFC 8632'
    for words in 'what changed between RFC 8610 and RFC 8620' 'changes from RFC 8610' '8620 vs 8610'; do
        expect 0 list search -n 1 "$words" "$@"
        has list.log '8620#4 Changes from RFC 8610'
    done
    expect 0 info info 8610 "$@"
    has info.log 'Changes       8620#4 Changes from RFC 8610'
    expect 0 section diff 8610#1 "$@"
    has section.log '8610#1 Feeding -> 8620#2 Diet' "[-barley-] {+$hostile+}" 'MUST became SHOULD' \
        "by comparing their text" 'RFC 8620 is itself updated by RFC 8630'
    has section.err "$old"
    expect 0 overview diff 8610 "$@"
    has overview.log 'Hawks are extinct.' 'changed  8610#1 Feeding' 'unknown  8610#2 Hawks'
}
here=(--share full.rfcs)
asks "${here[@]}"

expect 0 json diff 8610#1 --json "${here[@]}"
has json.log '"kind":"requirement","change":"level"' '{"went":"barley"}'
expect 0 two diff RFC 8610 section 2 8620#1 "${here[@]}"
has two.log '-- 8610#2 Hawks' '-- 8620#1 Rings'
expect 0 current diff 8620 "${here[@]}"
has current.log 'RFC 8620 is not obsolete'
expect 2 typo diff 8610#9 "${here[@]}"
expect 2 words diff pigeons "${here[@]}"
expect 4 lacking diff 8610 8699 "${here[@]}"

start mcp mcp "${here[@]}"
for call in '"diff","arguments":{"rfc":8610,"section":"1"}' '"search","arguments":{"query":"numbered ring"}' \
    '"info","arguments":{"rfc":8610}'; do
    say mcp '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":'"$call"'}}'
    next_line mcp || fail 'mcp does not answer'
    echo "$line" >>answers.log
done
ended mcp 0
has answers.log 'MUST became SHOULD' 'This section may be updated by RFC 8630#2' 'Not obsolete as of 2020-01-02' \
    'Changes are listed in: 8620#4'

# Of an old index, status and doctor warn, and answers give the date. No status changes.
cp -r full.rfcs fresh
index "$(date -u -d '80 days ago' +%m/%d/%Y)" >fresh/rfc-index.txt
for command in status doctor 'info 8640'; do
    read -ra words <<<"$command"
    expect 0 stale "${words[@]}" "${here[@]}"
    said='may have been replaced'
    [[ $command != status ]] || said='may have become obsolete'
    [[ $command != info* ]] || said=$old
    grep -q "$said" stale.log stale.err || fail "$command does not tell"
    expect 0 fresh "${words[@]}" --share fresh
    ! grep -qE 'may have been replaced|may have become obsolete|as of' fresh.log fresh.err ||
        fail "$command warns of a fresh index"
done
expect 0 quiet info -q 8640 "${here[@]}"
has_not quiet.err 2020
echo '/* RFC 8640 */' >loft.c
expect 0 verdict check -q loft.c "${here[@]}"
has verdict.err "$old"

signer librarian
sign full.rfcs
start_peer full
offer full 6
shows "http://$at/search?q=numbered+ring" 'This section may have been updated by <a href="read/8630#section-2">'
shows "http://$at/search?q=nine+grams+ribbon" 'See also <a href="read/8631">'
shows "http://$at/read/8620" '<a class="tag updated"'
shows "http://$at/read/8610" 'href="8610-diff?section=1"'
shows "http://$at/read/8610-diff?section=1" '<del>barley</del> <ins>&lt;script&gt;'
has_not page "$hostile"
shows "http://$at/read/8610-diff" 'Hawks are extinct.'
answers 404 "http://$at/read/8610-diff?section=9"
answers 400 "http://$at/read/8610-diff?against=pigeons"

mkdir empty
asks --share empty
expect 0 trusted diff 8610#1 --share empty --trust "$signer"
has trusted.log 'MUST became SHOULD'

# A text that differs from the signed list is neither compared nor taken for an update.
say full leave
event full left
cp -r full.rfcs forged
sed -i 's/SHOULD/MAY/' forged/rfc8620.txt
expect 4 doubted diff 8610#1 --share forged --trust "$signer"
has_not doubted.log MAY
