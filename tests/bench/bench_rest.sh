#!/bin/bash
# A peer at rest with every document: how soon it listens once hashes are cached, what memory it holds, how often it
# wakes and what processor time it takes while registered and idle. Usage: bench_rest.sh [ROUNDS [SECONDS]]
set -eu
. "$(dirname "$0")/lib.sh"
need awk
rounds=${1:-5} idle_s=${2:-10}

what=$(documents all "$docs" 9823)
find "$docs" -type f ! -name 'rfc[0-9]*.txt' ! -name rfc-index.txt -delete
count=$(find "$docs" -name 'rfc[0-9]*.txt' | wc -l)
describe
echo "work    $count documents, $what, $(du -sb "$docs" | cut -f1) bytes; load $(cut -d' ' -f1 /proc/loadavg)"

start rs "$P2PDI" rs --json --listen 127.0.0.1:0 --state "$work/rs-state"
rs=127.0.0.1:$(await rs listening | port_of)

# peer COMMANDS: in the background, its events in $work/events; sets peer.
peer() {
    "$P2PDI" peer -q --json --rs "$rs" --share "$docs" --state "$work/state" --listen 127.0.0.1:0 -c "$1" \
        </dev/null >"$work/events" 2>"$work/err" &
    peer=$!
    pids+=("$peer")
}
# event NAME: waits for it; prints the seconds since the peer started at which it came.
event() {
    local i
    for ((i = 0; i < 6000; i++)); do
        if grep -qF "\"event\":\"$1\"" "$work/events"; then
            grep -F "\"event\":\"$1\"" "$work/events" | head -n 1 | sed -E 's/.*"t":([0-9.]+).*/\1/'
            return
        fi
        kill -0 "$peer" || break
        sleep 0.01
    done
    cat "$work/err" >&2
    return 1
}
# From the launch: what comes before the program's own clock is in it. The file was last written with its last event.
# Its time is rounded down to the kernel's tick, which may put the program's start before its launch.
since() { # T0 NAME
    awk -v t0="$1" -v wrote="$(stat -c %.6Y "$work/events")" -v name="\"event\":\"$2\"" '
        {match($0, /"t":[0-9.]+/); t = substr($0, RSTART + 4, RLENGTH - 4)}
        index($0, name) && at == "" {at = t}
        END {printf "%.1f\n", 1000 * ((wrote - t > t0 ? wrote - t - t0 : 0) + at)}' "$work/events"
}
switches() { cat "/proc/$peer/task"/*/status | awk -v k="^$1voluntary" '$0 ~ k {s += $2} END {print s}'; }

t0=$EPOCHREALTIME
peer "wait rfcs $count timeout 600; status; hold"
event status >/dev/null
first=$(since "$t0" status)
await_rest "$peer"
first_s=$(($(ticks "$peer") / $(getconf CLK_TCK))) first_peak=$(kilobytes "$peer" VmHWM) first_rss=$(kilobytes "$peer" VmRSS)
end "$peer"

for ((i = 0; i < rounds; i++)); do
    t0=$EPOCHREALTIME
    peer "wait rfcs $count timeout 600; status; register; hold"
    event registered >/dev/null
    since "$t0" listening >>"$work/listening"
    since "$t0" status >>"$work/ready"
    await_rest "$peer"
    s0=$(switches '') t0=$EPOCHREALTIME c0=$(ticks "$peer")
    sleep "$idle_s"
    s1=$(switches '') c1=$(ticks "$peer")
    awk -v a="$s0" -v b="$s1" -v s="$idle_s" 'BEGIN {printf "%.2f\n", (b - a) / s}' >>"$work/wakeups"
    awk -v a="$c0" -v b="$c1" -v s="$idle_s" -v hz="$(getconf CLK_TCK)" 'BEGIN {printf "%.2f\n", 1000 * (b - a) / hz / s}' >>"$work/cpu"
    kilobytes "$peer" VmRSS >>"$work/rss"
    kilobytes "$peer" VmHWM >>"$work/peak"
    kilobytes "$peer" RssAnon >>"$work/anon"
    end "$peer"
done

row() { printf '%-52s %10s\n' "$@"; }
megabytes() { awk '{printf "%.1f", $1 / 1024}'; }
echo
echo "$count documents, medians of $rounds"
row 'first start: all hashed, ms' "$first"
row '  processor seconds to index and compress' "$first_s"
row '  most memory meanwhile, MB' "$(megabytes <<<"$first_peak")"
row '  resident after that, MB' "$(megabytes <<<"$first_rss")"
row 'start to listening, hashes cached, ms' "$(median <"$work/listening")"
row 'start to all documents known, hashes cached, ms' "$(median <"$work/ready")"
row 'resident memory, MB' "$(median <"$work/rss" | megabytes)"
row '  of it its own (not mapped files), MB' "$(median <"$work/anon" | megabytes)"
row '  most so far, MB' "$(median <"$work/peak" | megabytes)"
row 'wake-ups a second, registered and idle' "$(median <"$work/wakeups")"
row 'processor time a second, ms' "$(median <"$work/cpu")"
