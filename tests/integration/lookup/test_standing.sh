#!/bin/bash
# Commands, JSON, pages and the assistant's tools give the same verdict on an RFC, and say once how far it holds.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# The library, the RFC, its standing, and the caveat. A text tells that 40 is obsolete and 50 updated; only the index tells
# of 10 and 20. `empty` and `mixed` have no index, and ask the peer `old`. `mixed` has all texts.
facts='
fresh 10 obsolete none
fresh 20 updated  none
fresh 30 current  none
old   30 current  date
bare  10 unknown  unknown
bare  40 obsolete none
bare  50 updated  unknown
cut   30 unknown  unknown
empty 20 updated  date
empty 30 current  date
mixed 10 obsolete date
mixed 20 updated  date
mixed 30 current  date'

# The front end with N for the RFC, and its words for an obsolete and for an updated one. JSON has the member `standing`.
fronts='
info N|is OBSOLETE|Updated by
read N|is obsolete. In force|is updated by RFC 60
read N --requirements|is obsolete. In force|is updated by RFC 60
read N --grammar|is replaced by RFC 60|is updated by RFC 60
search birdN -n 1|OBSOLETE, see RFC 60|updated by later RFCs
ls N|[obsolete, see 60]|updated by later RFCs
info N --json
read N --json
read N --requirements --json
search birdN -n 1 --json
ls N --json
tool requirements {"rfc":N}|OBSOLETE. Current replacement|Updated by: RFC 60
tool search {"query":"birdN","limit":1}|OBSOLETE. Current replacement|Updated by: RFC 60
page read/N|"tag obsolete"|"tag updated"
page search?q=birdN&limit=1|"tag obsolete"|"tag updated"'

text() { # NUMBER SENTENCE HEAD-LINE...
    printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $1" "${@:3}" \
        'Category: Informational                June 2001' '' '' '       Pigeons' '' '1.  Rings' '' "   $2" '' \
        '   This is the ABNF:' '' '      ring = "o" / "O"' >"bare.rfcs/rfc$1.txt"
}
index() { # DATE
    printf '%s\n\n' "(CREATED ON: $1.)"
    printf '00%s Pigeons. A. Bird. June 2001. (Format: TXT) %s (Status: INFORMATIONAL) (DOI: x)\n\n' \
        10 '(Obsoleted by RFC0060)' 20 '(Updated by RFC0060)' 30 '' 60 ''
}
mkdir bare.rfcs empty.rfcs
for rfc in 10 20 30 40 50; do text $rfc "Each bird$rfc MUST wear a ring."; done
text 60 'Section 1 of RFC 20 is replaced: it is red.' 'Obsoletes: 40' 'Updates: 50'
for library in fresh old cut mixed; do cp -r bare.rfcs $library.rfcs; done
index "$(date -u +%m/%d/%Y)" >fresh.rfcs/rfc-index.txt
index 01/02/2020 >old.rfcs/rfc-index.txt
head -c -30 fresh.rfcs/rfc-index.txt >cut.rfcs/rfc-index.txt

start_rs team
team=$rs
declare -A site
for library in old fresh bare; do
    start_peer $library
    site[$library]=http://$at
    [[ $library != old ]] || { offer old 6 && start_rs nobody; }
    shows "http://$at/search?q=bird30" 'RFC 30'
done

ask() { # WORD...: the answer of that front end about $library is in the file `told`
    local from=(--share "$library.rfcs" --rs "$rs")
    [[ $library != empty && $library != mixed ]] || from[3]=$team
    case $1 in
    page) answers 200 "${site[$library]}/$2" && mv page told ;;
    tool)
        start mcp mcp "${from[@]}"
        say mcp '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"'"$2"'","arguments":'"$3"'}}'
        next_line mcp || fail 'mcp does not answer'
        echo "$line" >told
        ended mcp 0
        ;;
    *) expect 0 command "$@" "${from[@]}" && cat command.log command.err >told ;;
    esac
}
only_if() { # IS WANTED TEXT: the answer has the text if these are equal, and only then
    local said=no wanted=no
    ! contains told "$3" || said=yes
    [[ $1 != "$2" ]] || wanted=yes
    [[ $said == "$wanted" ]] || fail "$library, ${words[*]}: says '$3'? $said. $(cat told)"
}
while read -r -u 3 library rfc standing caveat; do
    while IFS='|' read -r -u 4 front obsolete updated; do
        [[ $front != page* || -n ${site[$library]-} ]] || continue
        read -ra words <<<"${front//N/$rfc}"
        ask "${words[@]}"
        if [[ -z $obsolete ]]; then
            only_if json json "\"standing\":\"$standing\""
        else
            only_if "$standing" obsolete "$obsolete"
            only_if "$standing" updated "$updated"
        fi
        only_if "$caveat" date 2020-01-02
        only_if "$caveat" unknown 'RFCs shown may be obsolete'
    done 4<<<"${fronts:1}"
done 3<<<"${facts:1}"

# An answer about several RFCs has the caveat once.
library=bare
for front in 'info 10 20 30' 'search ring' ls 'tool search {"query":"ring"}' 'page ?'; do
    read -ra words <<<"$front"
    ask "${words[@]}"
    [[ $(grep -o 'RFCs shown may be obsolete' told | wc -l) == 1 ]] || fail "$front: $(cat told)"
done
has told '"tag updated"'

# A piped list names the RFCs that have been updated, not their updates.
library=fresh
ask search bird20 -n 1
has command.err '(RFC 20 has been updated by later RFCs)'

# A checklist begins with its updates or replacements, unless it is empty. Standard error also names the sections.
library=fresh
for row in '10 > RFC 10 is obsolete. In force in its place: RFC 60' '20 > RFC 20 is updated by RFC 60' '30 ## 30#1 Rings'; do
    ask read "${row%% *}" --requirements -q
    [[ $(sed -n 1,2p command.log) == "${row#* }" && $(grep -c '^- \[' command.log) == 1 ]] || fail "$row: $(cat command.log)"
done
mkdir lax.rfcs
sed s/MUST/must/ fresh.rfcs/rfc20.txt >lax.rfcs/rfc20.txt
cp fresh.rfcs/rfc-index.txt lax.rfcs
expect 0 lax read 20 --requirements --share lax.rfcs --rs "$rs"
[[ ! -s lax.log ]] || fail 'an empty checklist has a notice'
ask read 20 --requirements
has command.err '20#1: 60#1'
ask read 20 --requirements --json
has command.log '"updated_by":[60]'
echo 'A draft MUST fly.' >draft.txt
ask read ./draft.txt --json
has told '"standing":"unknown"'
has_not told rfc-index.txt
