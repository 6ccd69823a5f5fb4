#!/bin/bash
# p2pdi, one central server and the bound on many kinds of network (bench_networks.py). --help lists the options.
set -eu
. "$(dirname "$0")/lib.sh"
need zstd
need_line

describe
echo "work    $(documents seed60 "$docs/60" 60), $(documents set600 "$docs/600" 600)"
P2PDI=$(realpath "$P2PDI") OTHER=${OTHER:+$(realpath "$OTHER")} python3 "$here/bench_networks.py" --sets "$docs" "$@"
