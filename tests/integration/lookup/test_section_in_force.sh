#!/bin/bash
# read names the section in force and the updates that name a section: alone, through a peer, and with --trust.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# text NUMBER RELATION [HEADING WORDS]...: writes an RFC into full.rfcs.
text() {
    {
        printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $1" "$2" \
            'Category: Informational                June 2001' '' '       Pigeon Post' ''
        printf '%s\n\n   %s\n\n' "${@:3}"
    } >"full.rfcs/rfc$1.txt"
}
food='Give each bird millet, barley and clean water at dawn.'
rings='A numbered ring of aluminium goes around the left leg.'
mkdir full.rfcs
text 8610 'Obsoletes: 8600' '1.  Feeding' "$food" '2.  Rings' "$rings" '3.  Hawks' 'Nobody can stop raptors.'
text 8615 'Updates: 8610' '1.  Colours' 'In Section 2 of RFC 8610, a ring is red.'
text 8620 'Obsoletes: 8610' '1.  Feeding' "$food" '2.  Rings' "$rings"
text 8630 'Obsoletes: 8620' '1.  Lofts' 'Perches need straw.' '2.  Diet' "$food"
text 8631 'Obsoletes: 8620' '1.  Rings' "$rings" '2.  Names' 'Every owner chooses them freely.'
printf '[{"errata_id":"7","doc-id":"RFC8610","errata_status_code":"Verified","errata_type_code":"Technical",
"orig_text":"the left leg.","correct_text":"the right leg."},
{"errata_id":"8","doc-id":"RFC8610","errata_status_code":"Verified","errata_type_code":"Editorial",
"orig_text":"water at dawn.","correct_text":"water by dawn."}]' >full.rfcs/errata.json
in_force="In force, by p2pdi's comparison of the texts: RFC"
named='(found by p2pdi; there may be more): RFC 8615#1'

start_rs rs
export P2PDI_RS=$rs

# Through a chain, and to either successor.
expect 0 food read 8610#1 --share full.rfcs
has food.err "$in_force 8630#2 (Diet)"
has_not food.err 8615
has_not food.log 8630
expect 0 rings read 8610#2 --share full.rfcs
has rings.err "$in_force 8631#1 (Rings)" "$named"
expect 0 json read 8610#2 --json --share full.rfcs
has json.log '"successor":{"rfc":8631,"section":"1",' '"successors":[{"rfc":8631,"section":"1",'
expect 0 dropped read 8610#3 --json --share full.rfcs
has_not dropped.log successor
has_not dropped.err "$in_force"

[[ $(grep -A1 -F '!!  the right leg.' rings.log) == *$'\n!!      ^^^^^' ]] || fail 'the changed word is not marked'
[[ $(grep -A1 -F '!!  water by dawn.' food.log) == *$'\n!!        ~~' ]] || fail 'the editorial change is not marked'
has_not json.log '^^^'

# An empty machine gets the same, and stores nothing.
signer librarian
sign full.rfcs
cp -r full.rfcs changed
start_peer full
offer full 5
indexed "$at"
mkdir empty
for trust in '' "--trust=$signer"; do
    expect 0 far read 8610#2 --share empty ${trust:+"$trust"}
    has far.err "$in_force 8631#1 (Rings)" "$named"
done
[[ ! -e empty/rfc8631.txt ]] || fail 'a text was stored'

# A successor that differs from the signed list is not compared.
say full leave
event full left
sed -i 's/^1.  Rings/1.  Forged/' changed/rfc8631.txt
expect 0 believed read 8610#2 --share changed
has believed.err Forged
expect 0 doubted read 8610#2 --share changed --trust "$signer"
has_not doubted.err Forged

# The answer says which text it lacks.
{
    printf '%s\n\n' '(CREATED ON: 01/02/2020.)'
    printf '%s A. Bird. June 2001. (Format: TXT) %s (Status: INFORMATIONAL) (DOI: x)\n\n' \
        '8610 Pigeon Post.' '(Obsoleted by RFC8620)' '8631 Rings.' '(Obsoletes RFC8620)'
} >changed/rfc-index.txt
rm changed/rfc8631.txt
expect 0 lacking read 8610#2 --share changed
has lacking.err 'RFC 8631 is not available'
has_not lacking.err "$in_force"
