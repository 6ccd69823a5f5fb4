#!/bin/bash
# Serving from one machine: a peer against nginx, both on core 0, wrk on core 1; rounds in turn, medians
# and the ratio. Then what pages cost. Usage: bench_serve.sh [ROUNDS [SECONDS]]
# SET=library takes all RFCs, with their index and errata.
set -eu
. "$(dirname "$0")/lib.sh"
need nginx wrk taskset curl
rounds=${1:-5} seconds=${2:-3}

what=$(documents "${SET:-upto8781}" "$docs")
count=$(find "$docs" -name 'rfc[0-9]*.txt' | wc -l)
one=$(find "$docs" -name 'rfc[0-9]*.txt' -printf '%s %f\n' | awk '{d = $1 - 24576; if (d < 0) d = -d; print d, $2}' | sort -n | awk 'NR == 1 {print $2}')
describe
echo "work    $count documents, $what; one document: $one, $(stat -c %s "$docs/$one") bytes"

find "$docs" -name 'rfc[0-9]*.txt' -printf '/%f\n' | sort -R --random-source=<(yes) >"$work/paths"
cat >"$work/mixed.lua" <<LUA
local paths = {}
for line in io.lines("$work/paths") do paths[#paths + 1] = line end
math.randomseed(1)
request = function() return wrk.format("GET", paths[math.random(#paths)]) end
LUA

start_nginx 0 'worker_processes 1;'
start_peer 0 "$count" ''

# rate ARG...: requests a second; an error or a non-2xx answer ends the benchmark.
rate() {
    taskset -c 1 wrk -t1 -c32 -d"${seconds}s" "$@" >"$work/wrk" 2>&1
    if grep -qE 'Non-2xx|Socket errors: .*(connect [1-9]|timeout [1-9])' "$work/wrk"; then
        cat "$work/wrk" >&2
        exit 1
    fi
    sed -n 's/^Requests\/sec: *//p' "$work/wrk"
}

printf '\n%-36s %12s %12s %8s %12s %8s\n' 'requests a second, medians' p2pdi nginx ratio 'no sendfile' ratio
compare() { # TITLE PATH WRK-ARG...
    local title=$1 path=$2 i
    shift 2
    : >"$work/ours"
    : >"$work/theirs"
    : >"$work/copying"
    for ((i = 0; i < rounds; i++)); do
        rate "$@" "http://127.0.0.1:$peer_port$path" >>"$work/ours"
        rate "$@" "http://127.0.0.1:$nginx_port$path" >>"$work/theirs"
        rate "$@" "http://127.0.0.1:$nginx_copying_port$path" >>"$work/copying"
    done
    awk -v t="$title" -v a="$(median <"$work/ours")" -v b="$(median <"$work/theirs")" -v c="$(median <"$work/copying")" \
        'BEGIN {printf "%-36s %12.0f %12.0f %8.2f %12.0f %8.2f\n", t, a, b, a / b, c, a / c}'
}
compare 'mixed RFCs, 32 connections' / -s "$work/mixed.lua"
compare 'one 24 KB RFC, 32 connections' "/$one"
compare 'one 24 KB RFC, connection a request' "/$one" -H 'Connection: close'
printf '\n1.00 is nginx 1 worker with sendfile and open_file_cache, on the same core in the same run.\n'

# ---- pages ----

biggest=$(find "$docs" -name 'rfc[0-9]*.txt' -printf '%s %f\n' | sort -n | tail -n 1 | sed 's/.*rfc//; s/\.txt//')
read_one=$biggest
[[ ! -f $docs/rfc9110.txt ]] || read_one=9110
peer=http://127.0.0.1:$peer_port
peer_pid=${pids[-1]}
until curl -sf "$peer/holdings.json" | grep -q '"indexing":false'; do sleep 1; done

# took PATH: milliseconds for one request.
took() { curl -sf -o /dev/null -w '%{time_total}\n' "$peer$1" | awk '{print $1 * 1000}'; }
kib() { sed -n "s/^$1:[^0-9]*\([0-9]*\) kB/\1/p" "/proc/$peer_pid/status"; }
rest() { sleep 3; } # then the peer has dropped the pages that it kept
versus() { awk -v t="$1" -v a="$2" -v b="$3" 'BEGIN {printf "%-36s %12.2f %12.2f %8.1f\n", t, a, b, a / b}'; }

printf '\n%-36s %12s %12s %8s\n' "RFC $read_one, milliseconds" page text ratio
versus 'while others read it too' "$(took "/read/$read_one" >/dev/null && rate -c1 "$peer/read/$read_one" | awk '{print 1000 / $1}')" \
    "$(rate -c1 "$peer/rfc/$read_one.txt" | awk '{print 1000 / $1}')"
versus 'for its first reader' "$(for ((i = 0; i < rounds; i++)); do rest && took "/read/$read_one"; done | median)" \
    "$(for ((i = 0; i < rounds; i++)); do rest && took "/rfc/$read_one.txt"; done | median)"

rest
echo 5 >"/proc/$peer_pid/clear_refs" # forgets the peak
before=$(kib VmRSS)
took "/read/$biggest" >/dev/null
echo "the page of the largest RFC, $biggest, needs $((($(kib VmHWM) - before) / 1024)) MiB more memory"

# A crowd asks for a different page each time, and for searches.
sed 's|^/rfc\([0-9]*\).*|/read/\1\n/search?q=message+\1|' "$work/paths" >"$work/pages"
sed "s|$work/paths|$work/pages|" "$work/mixed.lua" >"$work/pages.lua"
alone=$(rate -s "$work/mixed.lua" "$peer/")
taskset -c 1 wrk -t1 -c32 -d"$((seconds + 1))s" -s "$work/pages.lua" "$peer/" >"$work/crowd" 2>&1 &
pids+=($!)
echo "documents a second: $alone alone, $(rate -s "$work/mixed.lua" "$peer/") beside a crowd that asks for pages"
wait "${pids[-1]}"
echo "the crowd: $(grep -oE '[0-9]+ requests' "$work/crowd"), $(sed -n 's/.*Non-2xx.*: //p' "$work/crowd") refused"
