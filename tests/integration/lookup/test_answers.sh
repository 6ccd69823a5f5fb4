#!/bin/bash
# A question gets the same sentences on every interface, keeps the order of the RFCs, and may name a subject.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# part HEADING PARAGRAPH...: writes a section.
part() {
    printf '%s\n\n' "$1"
    printf '   %s\n\n' "${@:2}"
}
# Together these are too long for the member "text".
rules=()
for place in attic barn cellar dairy; do
    rules+=("Hens MUST roost indoors, on a perch that the keeper has scrubbed and has fixed to the wall of the $place.")
done
best='Hens MUST NOT roost indoors in summer.'
{
    part '2.  Perches' 'Hens roost indoors.' "$best" "${rules[@]}"
    part '3.  Barley Soaking Time' 'It is a matter of taste.  Barley soaking time varies.'
    for number in 4 5 6; do
        part "$number.  Rules" 'The maximum soaking time of barley MUST be 12 hours.'
    done
} | memo full.rfcs 8610 'Poultry' ''
part '2.  Barley Soaking Time' 'This replaces Section 3 of RFC 8610.  Barley soaking time varies.' |
    memo full.rfcs 8620 'Poultry Again' 'Updates: 8610'
{
    part '2.  Gravy Boat Registry' 'Gravy has a gravy boat.  Each gravy boat MUST have a gravy label.'
    part '3.  Ladles' 'A ladle is a deep spoon.  A ladle MUST NOT hold 2 pints.'
    part '5.  Spoons' 'Spoons are described in Section 3.1.2.  A whisk MUST be rinsed.'
    part '6.  Saucepans' 'Copper saucepans are common.  They shine.  They ring.  They last.  They cost.  They dent.' \
        'When the evening is over and the guests have left the house, the cook takes the copper saucepans to the sink.'
    part '4.  Lumps' "Lumps come$(printf ' on and on%.0s' {1..31}) until the very end."
} | memo full.rfcs 8630 'The Gravy Protocol' ''
for rfc in 8641 8642 8643; do
    part '2.  Sources' 'It follows RFC 8610.' | memo full.rfcs "$rfc" 'Geese' ''
done
start_rs rs
export P2PDI_RS=$rs

# first QUERY: writes the first hit, in JSON, to first.log.
first() { expect 0 first search --json -n 1 "$1" "${from[@]}"; }
asks() {
    expect 0 found search 'do hens roost indoors' "${from[@]}"
    has found.log "$best" "${rules[@]}"
    first 'do hens roost indoors'
    [[ $(sed 's/.*"text":"//' first.log | wc -c) -lt 330 ]] || fail "the member \"text\" is too long: $(cat first.log)"

    # Sections 4 to 6 have the best sentences, but the update concerns the section that matches best.
    first 'how long is barley soaking time'
    has first.log '"rfc":8620,"title"'
    expect 0 found search how long is barley soaking time "${from[@]}"
    has found.log '; 8610#4 Rules' '- 8610#3 Barley'

    first 'what is gravy?'
    has first.log '"section_title":"Introduction"' '"best":['
    first 'what is a ladle'
    has first.log '"section_title":"Ladles"' '"best":[0,24,' '"quotes":'
    first 'does a whisk have to be rinsed'
    has first.log '"sentence":"A whisk MUST be rinsed."'
    first 'copper saucepans sink'
    has first.log '"text":"When the evening'
    first 'why do lumps come'
    has first.log '"sentence":"Lumps come on'
    has_not first.log 'very end'
}
from=(--share full.rfcs)
asks
start_peer full
offer full 6
indexed "$at"
from=()
asks

shows "http://$at/search?q=do+hens+roost+indoors" '<strong><mark>Hens</mark> MUST NOT'
sed 's/<[^>]*>//g' page >words.log
has words.log "$best" "${rules[@]}"
start m mcp --share full.rfcs
call m search '{"query":"do hens roost indoors"}'
has reply.log "$best" "${rules[@]}"

script -qec true /dev/null </dev/null >/dev/null 2>&1 || exit 0
for columns in 80 40; do
    TERM=xterm NO_COLOR=1 script -qec \
        "stty rows 50 cols $columns; '$P2PDI' search --share full.rfcs do hens roost indoors" \
        /dev/null </dev/null | tr -d '\r' >screen.log
    has screen.log '  > Hens MUST NOT roost indoors in' 'attic.'
    # One indented row has the status.
    (($(grep -c '^  ' screen.log) <= 1 + 8)) || fail "more than eight rows are quoted: $(cat screen.log)"
done
