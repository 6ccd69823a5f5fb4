#!/bin/bash
# Measures search, info and the reading of texts on all real RFCs, against judged answers.
#
#   bench_library.sh [-v]
#
# LIBRARY names the directory with the RFCs, TRUTH the one with the answers
# (docs/PERFORMANCE.md, "Reproducing the measurements").
# EARLIER may name an earlier p2pdi, whose times for the index and the queries are then measured, too.
# -v prints each query that fails, and each fault in the texts.
set -eu
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
need python3 rg

need_library
truth=${TRUTH:-}
if [[ ! -f $truth/queries.tsv ]]; then
    echo "bench_library.sh: TRUTH must name a directory with judged answers, such as queries.tsv" >&2
    exit 77
fi
describe
"$here/bench_search.py" "$@" "$P2PDI" "$LIBRARY" "$truth" "$work"
"$here/bench_texts.py" "$@" "$here/../../build/release/tests/bench/tool_texts" "$LIBRARY" "$truth"
"$here/bench_links.py" "$@" "$P2PDI" "${LIBRARY:-$docs}" "$truth" "$work"
"$here/bench_moves.py" "$@" "$P2PDI" "$LIBRARY" "$truth" "$work/moves.state"
