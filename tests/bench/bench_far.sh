#!/bin/bash
# `get` against `rsync -az` over a far line (bench_far.py). Usage: bench_far.sh [ROUNDS [CASE...]]
set -eu
. "$(dirname "$0")/lib.sh"
need python3 rsync ip nsenter
unshare -n ip tuntap add mode tun 2>/dev/null || { echo "this needs root, network namespaces and /dev/net/tun" && exit 77; }

describe
documents seed60 "$work/60" 60
documents set600 "$work/600" 600
P2PDI=$(realpath "$P2PDI")
cd "$work"
P2PDI=$P2PDI PYTHONPATH=$here/../torture unshare -n python3 "$here/bench_far.py" "${1:-5}" "${@:2}"
