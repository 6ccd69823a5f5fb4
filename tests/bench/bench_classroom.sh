#!/bin/bash
# How near does the experiment on six computers come to its fluid bound? Six hosts with links of RATE run it with 60
# documents. Fails if centralised or the best case takes more than 1.3 times its bound.
# Usage: bench_classroom.sh [RUNS [RATE [DIRECTORY FOR THE REPORT]]]
set -eu
. "$(dirname "$0")/lib.sh"
. "$here/net.sh"
need python3
net_need
runs=${1:-5} rate=${2:-20mbit} report=${3:-$work/report}

describe
echo "work    $(documents "seed60" "$docs" 60); links of $rate; medians of $runs runs"
at_exit+=(net_down)
net_up "$rate"
export TMPDIR=$work

start leader net_in h0 "$P2PDI" experiment --machines 6 --rfcs "$docs" --repeat "$runs" --out "$report" --json </dev/null
join=$(await leader invitation | sed -E 's/.*"join":"([^"]+)".*/\1/')
for host in h1 h2 h3 h4 h5; do
    net_in "$host" "$P2PDI" experiment --join "$join" -q >/dev/null </dev/null &
    pids+=($!)
done
await leader experiment >"$work/result"
wait "${pids[@]}"
pids=()

python3 - "$work/result" <<'END'
import json, sys
result = json.load(open(sys.argv[1]))
links = [c[f"link_{way}_bytes_per_s"] * 8e-6 for c in result["computers"] for way in ("up", "down")]
print(f"links   measured as {min(links):.1f} to {max(links):.1f} Mbit/s\n")
print(f"{'task':20} seconds    least     most    bound    ratio")
for run in result["runs"]:
    run["ratio"] = run["slowest_us"] / run["bound_us"]
    times = (run["slowest_us"], min(run["repeats_us"]), max(run["repeats_us"]), run["bound_us"])
    print(f"{run['task']:19}", *(f"{us / 1e6:8.2f}" for us in times), f"{run['ratio']:8.2f}")
if max(run["ratio"] for run in result["runs"][:2]) > 1.3:
    sys.exit("centralised or the best case is more than 1.3 times its bound")
END
