#!/bin/bash
# Which sentences a question gets: in a library, from a peer, in a link, and on a terminal.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

chatter="Some talk$(printf ' on and on%.0s' {1..35})." # too long to be quoted
# part HEADING SENTENCE...: writes a section, with chatter behind each sentence.
part() {
    printf '%s\n\n' "$1"
    for sentence in "${@:2}"; do printf '   %s\n\n' "$sentence" "$chatter"; done
}
rule='A keeper MUST NOT bathe a squab, however much dust it has gathered under the roof of its own loft.'
{
    part '2.  Time' 'The two sexes share a moult.' 'A moult is one of many trials.' 'A moult lasts six weeks.'
    part '3.  Count' 'A flock is drawn in figure 7.' 'The bound of a flock is 512.'
    part '4.  Care' 'Keepers bathe a squab.  They bathe a squab with the greatest care, and dry it with a woollen towel.'
    part '5.  Rules' "$rule"
    part '6.  Rest' 'Hens roost.' 'Hens SHOULD roost.' 'Hens roost early.'
    part '7.  Rings' $'A ring has a serial.\n\n    0                   1\n    0 1 2 3 4 5 6 7 8 9 0 1\n   +-+-+-+-+-+-+-+-+-+-+-+-+'
} | memo full.rfcs 8610 'Pigeon Post' ''
part '2.  Whistle Tunes' 'Whistle tunes call them home.  Whistle tunes are short.' | memo full.rfcs 8620 'Whistle Tunes' ''
part '2.  Whistle Tunes' 'Whistle tunes call them home.' | memo full.rfcs 8630 'A Whistle and Other Tools' 'Obsoletes: 8620'
start_rs rs
export P2PDI_RS=$rs

# begins QUERY TEXT: the first section of the first hit has that text.
begins() {
    expect 0 found search -n 1 "$1" "${from[@]}"
    head -n 3 found.log >first.log
    has first.log "$2"
}
# leads_to QUERY TEXT: the link of a result marks that sentence.
leads_to() {
    shows "http://$at/search?q=${1// /+}" 'hit='
    shows "http://$at/$(grep -om1 'read/8610?[^#]*' page | sed 's/&amp;/\&/')" "$2</mark>"
}
asks() {
    begins 'is it ok to bathe a squab' "$rule"
    has_not found.err closest
    begins 'bathe squab' '8610#4'
    begins 'do hens roost' 'Hens roost. [...] Hens SHOULD roost. [...] Hens roost early.'
    begins 'hens roost' 'Hens roost. Some talk'
    begins 'ring serial' 'A ring has a serial.'
    has_not first.log '0 1'
    begins 'whistle tunes' 'RFC 8630  '
    begins '8620 whistle tunes' 'RFC 8620  '
}
from=(--share full.rfcs)
asks
start_peer full
offer full 3
leads_to 'how long is a moult' 'six weeks.'
leads_to 'what is the highest flock' 'is 512.'
from=()
asks
start_peer empty
offer empty 0
leads_to 'do hens roost' 'SHOULD'

script -qec true /dev/null </dev/null >/dev/null 2>&1 || exit 0
# screen ROWS: asks on a terminal of that height.
screen() {
    TERM=xterm NO_COLOR=1 LINES=$1 COLUMNS=80 script -qec \
        "stty rows $1 cols 80; '$P2PDI' search --share full.rfcs can I bathe a squab" /dev/null </dev/null >screen.log
}
screen 24
has screen.log 'own loft.' 'woollen towel.'
screen 8
has screen.log 'own loft.'
has_not screen.log '8610#4'
