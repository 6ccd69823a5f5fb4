#!/bin/bash
# `get` against `rsync -az` over a far line (bench_far.py). Usage: bench_far.sh [ROUNDS [CASE...]]
set -eu
. "$(dirname "$0")/lib.sh"
need rsync
need_line

describe
documents seed60 "$work/60" 60
documents set600 "$work/600" 600
P2PDI=$(realpath "$P2PDI")
cd "$work"
P2PDI=$P2PDI python3 "$here/bench_far.py" "${1:-5}" "${@:2}"
