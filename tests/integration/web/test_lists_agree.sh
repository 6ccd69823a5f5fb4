#!/bin/bash
# A peer's front page and its paged list show what its index.tsv has, also after a library has changed.
# The simulator has no search index, so sim/test_compare_dashboard compares only the other lists.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../helpers/lib_web.sh"

# put NAME NUMBER...
put() {
    local n
    mkdir -p "$1.rfcs"
    for n in "${@:2}"; do
        printf 'Network Working Group\nRequest for Comments: %d\n\n\n          Lake %d\n\n\nStatus of this Memo\n\n   Text.\n' \
            "$n" $((n * 7)) >"$1.rfcs/rfc$n.txt"
    done
}

# The next two functions print a line for each RFC: its number, its title, and "here" or "there".
rows_of_page() {
    sed -nE '/on another peer/ s/^<li><span class="number">RFC ([0-9]+)<[^>]*> <a [^>]*>([^<]*)<.*/\1|\2|there/p; t
             s/^<li><span class="number">RFC ([0-9]+)<[^>]*> <a [^>]*>([^<]*)<.*/\1|\2|here/p' page
}
rows_of_index() {
    awk -F '\t' -v port="${at#*:}" '
        NR > 1 { title[$1] = $2; if ($4 == port) is_here[$1] }
        END { for (n in title) print n "|" title[n] "|" (n in is_here ? "here" : "there") }' page | sort -n
}

# compare COUNT
compare() {
    local path=list
    say a pquery rfcquery status
    event a status
    answers 200 "http://$at/index.tsv"
    rows_of_index >indexed
    (($(wc -l <indexed) == $1)) || fail "the index does not have $1 RFCs"
    : >listed
    while [[ -n $path ]]; do
        answers 200 "http://$at/$path"
        rows_of_page >>listed
        path=$(sed -nE 's/^<a href="([^"]*)" rel="next".*/\1/p' page)
    done
    diff listed indexed || fail 'the list differs from the index'
    answers 200 "http://$at/"
    has page "Search $1 RFCs" "includes $(grep -c there indexed) RFCs held by other peers"
    diff <(rows_of_page) <(sort -rn indexed | sed -n 1,12p) || fail 'the latest RFCs differ from the index'
}

put a {8001..8140..2}
put b {8001..8140..3}
start_rs rs
start_peer b --search=no
offer b 47
start_peer a --search=no
offer a 70
compare 93

put b {8141..8160}
put a 8004 8159
say b 'wait rfcs 67 timeout 60' status
event b status
say a 'wait rfcs 72 timeout 60'
compare 113
