#!/bin/bash
# `ls` and the lists of the pages: whole words first, --author and --since. Also on an empty machine, and with --trust.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

mkdir full.rfcs empty
printf '%s\n\n' '(CREATED ON: 01/02/2020.)' >full.rfcs/rfc-index.txt
while IFS='|' read -r number title authors year; do
    printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $number" \
        "Category: Informational                June $year" '' '' "       $title" '' '1.  Jars' >"full.rfcs/rfc$number.txt"
    printf '%s %s. %s. June %s. (Format: TXT) (Status: INFORMATIONAL) (DOI: x)\n\n' \
        "$number" "$title" "$authors" "$year" >>full.rfcs/rfc-index.txt
done <<'END'
8601|Coordination of Jars|A. Bird, M. Finch|1999
8602|Native Jars|M. Finchley|2005
8603|NAT for Jars|M. Finch, Ed., A. Bird|2010
8604|Labels|B. Finch|2020
END

lists() { # NUMBERS ARGUMENT...
    expect 0 list ls "${@:2}"
    [[ $(grep -oE '\b860[0-9]\b' list.log | xargs) == "$1" ]] || fail "ls ${*:2} does not list $1: $(<list.log)"
}
asks() { # ARGUMENT...: where the answers come from
    lists '8603 8602 8601' NAT "$@"
    lists '8601 8602 8603' NAT --json "$@"
    lists '8601 8603 8604' --author finch "$@"
    lists '8603 8604' --since 2010 "$@"
    lists 8603 jars --author 'Mary Finch' --since 2000 "$@"
    expect 4 none ls --author Nobody "$@"
    has none.err 'no RFCs match'
}
asks --share full.rfcs
expect 2 year ls --since 99 --share full.rfcs
if script -qec true /dev/null </dev/null >/dev/null 2>&1; then # there is a pseudo-terminal
    script -qec "stty cols 80; '$P2PDI' ls NAT --share full.rfcs" /dev/null </dev/null >screen.log
    has screen.log 'NAT for Jars' 'partial-word matches (2)'
    has_not screen.log Native
fi

# Without rfc-index.txt, a filter says what it may have missed.
mkdir bare.rfcs
sed 's/June 1999//' full.rfcs/rfc8601.txt >bare.rfcs/rfc8601.txt
expect 4 nobody ls --author Nobody --share bare.rfcs
has nobody.err 'author information is available only for RFCs in this library'
expect 4 undated ls --since 1990 --share bare.rfcs
has undated.err 'their publication year is unknown: 1'
# The filters read the first pages, also of texts that have just arrived.
cp full.rfcs/rfc8602.txt bare.rfcs
lists 8602 --since 2000 --share bare.rfcs
cp full.rfcs/rfc8603.txt bare.rfcs
lists 8603 8603 --author Bird --share bare.rfcs

signer librarian
sign full.rfcs
start_rs rs
start_peer full
offer full 4
asks --share empty --rs "$rs"
asks --share empty --rs "$rs" --trust "$signer"
has_not list.err unchecked 'could not be verified'

shows "http://$at/list?title=NAT&author=&since=" 'NAT for Jars'
has page 'are hidden (2)'
has_not page Native
shows "http://$at/list?title=*nat*&author=Finch&since=1999&from=8603" '2 to 2 of 2 RFCs'
has page 'href="list?from=8601&amp;since=1999&amp;title=%2Anat%2A&amp;author=Finch"'
shows "http://$at/list?since=2011" '1 to 1 of 1 RFC'
shows "http://$at/list?author=%22%3E%3Cscript%3E" 'No matching RFCs'
has_not page '<script>'
answers 400 "http://$at/list?since=soon"
