#!/bin/bash
# Measures search, info and the reading of texts on all real RFCs, against judged answers.
#
#   bench_library.sh [-v]
#
# TRUTH names the directory with the answers, LIBRARY one with the RFCs; the default is ../shared beside the checkout.
# EARLIER may name an earlier p2pdi, whose time for making the index is then measured, too.
# -v prints each query that fails, and each fault in the texts.
set -eu
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
need python3 rg

truth=${TRUTH:-$here/../../../shared/truth}
if [[ ! -f $truth/queries.tsv ]]; then
    echo "bench_library.sh: needs $truth/queries.tsv: set TRUTH" >&2
    exit 77
fi
describe
[[ -n ${LIBRARY:-} ]] || documents library "$docs"
"$here/bench_search.py" "$@" "$P2PDI" "${LIBRARY:-$docs}" "$truth" "$work"
"$here/bench_texts.py" "$@" "$here/../../build/release/tests/bench/tool_texts" "${LIBRARY:-$docs}" "$truth"
