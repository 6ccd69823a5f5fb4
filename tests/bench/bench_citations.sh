#!/bin/bash
# Gives BibTeX the entries of all real RFCs, and compares the processor time of check with that of rg.
#
#   bench_citations.sh [SOURCES...]
#
# LIBRARY names a directory with the RFCs. Each of SOURCES is the folder of a project that cites RFCs.
set -eu
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
need bibtex rg
need_library
describe
alone=(--share "$LIBRARY" --state "$work/state" --search=no --classic -q)

mapfile -t names < <(real_rfcs 1 90000)
"$P2PDI" info "${names[@]}" --bibtex "${alone[@]}" >"$work/all.bib"
printf '\\citation{*}\n\\bibdata{all}\n\\bibstyle{plain}\n' >"$work/all.aux"
(cd "$work" && bibtex -terse all)
echo "BibTeX has taken $(grep -c '^\\bibitem' "$work/all.bbl") of ${#names[@]} entries," \
    "with $(grep -c '^Warning' "$work/all.blg") warnings"

for sources; do
    echo "$sources:"
    TIMEFORMAT='    rg     %U s user, %S s system'
    time rg -ni 'rfc.?[0-9]+' "$sources" >"$work/lines"
    TIMEFORMAT='    check  %U s user, %S s system'
    time "$P2PDI" check "$sources" "${alone[@]}" >"$work/findings" || (($? == 7))
    echo "    $(wc -l <"$work/lines") lines with RFCs, $(wc -l <"$work/findings") findings"
done
