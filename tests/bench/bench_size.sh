#!/bin/bash
# A very large library of small documents: seconds and most memory of a peer's first scan, and of another peer that
# fetches it all over loopback. Usage: bench_size.sh [ROUNDS [DOCUMENTS]]
set -eu
. "$(dirname "$0")/lib.sh"
need awk
rounds=${1:-3} count=${2:-100000}

awk -v dir="$docs" -v count="$count" 'BEGIN {
    for (n = 1; n <= count; n++) {
        file = dir "/rfc" n ".txt"
        printf "Request for Comments: %d\n\n            A Document to Measure With, Number %d\n\n", n, n >file
        for (i = 1; i <= 30; i++)
            printf "   The sender %d MUST answer each message %d of section %d.\n", i * n % 9973, n, i >file
        close(file)
    }
}'
describe
echo "work    $count generated documents, $(du -sb "$docs" | cut -f1) bytes"

# measure NAME DIR COMMANDS: starts a peer, and notes the seconds and the megabytes that it took for the commands.
measure() {
    rm -f "$work/$1.out"
    start "$1" "$P2PDI" peer --json --rs "$rs" --share "$2" --state "$work/run/$1.state" --listen 127.0.0.1:0 \
        --manual -c "$3; status; hold" </dev/null
    grep -m 1 '"event":"status"' <&"${out[$1]}" | sed -E 's/.*"t":([0-9.]+).*/\1/' | grep . >>"$work/$1.s"
    awk '$1 == "VmHWM:" {print $2 / 1024}' "/proc/${pids[-1]}/status" >>"$work/$1.mb"
}

for ((i = 0; i < rounds; i++)); do
    fresh "$work/run"
    mkdir "$work/run/got"
    rm -f "$work/rs.out"
    start rs "$P2PDI" rs --json --listen 127.0.0.1:0 --state "$work/run/rs.state"
    rs=127.0.0.1:$(await rs listening | port_of)
    measure scan "$docs" "wait rfcs $count timeout 600; register"
    measure fetch "$work/run/got" 'get all'
    end "${pids[@]:1}"
    end "${pids[0]}"
    pids=()
    diff -rq "$docs" "$work/run/got" >&2
done

echo "disk    $disk"
printf '\n%-28s %8s %8s\n' "medians of $rounds" seconds 'most MB'
for name in scan fetch; do
    printf '%-28s %8.1f %8.0f\n' "$name" "$(median <"$work/$name.s")" "$(median <"$work/$name.mb")"
done
