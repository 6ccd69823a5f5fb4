#!/bin/bash
# What `get all`, `ls` and a dashboard cost among many holders of a whole library (bench_hall.py).
# Usage: bench_hall.sh [HOLDERS...] [--libraries equal,five,different] [--commands get,ls,ls-one,dashboard]
#                      [--first-gap NUMBER]
#
# `1 --libraries equal --commands class` measures what one holder sends to 30 members with scattered gaps; GAPS sets how many.
# If OTHER names a second program, such as a release, that gets a hall of its own after each of ours.
set -eu
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/bench/net.sh
. "$here/net.sh"
need python3
net_need

describe
at_exit+=(net_down)
net_up 10gbit 2
mapfile -t programs < <(realpath "$P2PDI" ${OTHER:+"$OTHER"})
cd "$work"
python3 "$here/bench_hall.py" "$@" --network "$net_prefix" --rs "$(net_addr rs)" --programs "${programs[@]}"
