#!/bin/bash
# What peers cost a registration server: many records, a start after kill -9, and connections without and with a key.
# Usage: bench_rs.sh [PEERS [CONNECTIONS]]
set -eu
. "$(dirname "$0")/lib.sh"
need awk curl python3
peers=${1:-100000} connections=${2:-10000}
ulimit -n "$(ulimit -H -n)"
describe

# start_rs NAME STATE: sets rs and port.
start_rs() {
    start "$1" "$P2PDI" rs --json -q --listen 127.0.0.1:0 --state "$work/$2"
    rs=${pids[-1]}
    port=$(await "$1" listening | port_of)
    cat <&"${out[$1]}" >/dev/null &
}
row() { awk -v title="$1" "BEGIN {printf \"%-56s %10.2f\n\", title, $2}"; } # TITLE EXPRESSION
tick_ms=$((1000 / $(getconf CLK_TCK)))

start_rs empty records
echo
row 'resident memory when empty, MB' "$(kilobytes "$rs" VmRSS) / 1024"
t0=$EPOCHREALTIME
python3 "$here/register.py" "$port" "$peers"
row "registering $peers peers, s" "$EPOCHREALTIME - $t0"
row '  processor time for each, with its connection, ms' "$(ticks "$rs") * $tick_ms / $peers"
row '  resident memory, MB' "$(kilobytes "$rs" VmRSS) / 1024"
row '  state directory, MB' "$(du -sk "$work/records" | cut -f1) / 1024"
kill -KILL "$rs"
wait "$rs" 2>/dev/null || true
t0=$EPOCHREALTIME
start_rs again records
row '  from the start after kill -9 until it listens, s' "$EPOCHREALTIME - $t0"
listed=$(curl -sf "http://127.0.0.1:$port/peers.tsv" | tail -n +2 | wc -l)
((listed == peers)) || { echo "it lists $listed of $peers peers" >&2 && exit 1; }
end "$rs"

crowd=$here/../../build/release/tests/torture/tool_crowd
descriptors() { find "/proc/$rs/fd" -mindepth 1 | wc -l; }
unset P2PDI_KEY
export XDG_CONFIG_HOME=$work # which has no key

for key in without with; do
    if [[ $key == with ]]; then
        export P2PDI_KEY=$work/key
        "$P2PDI" key new -q >/dev/null
    fi
    start_rs "$key" "$key"
    echo
    echo "$key a key"
    read -r _ _ _ _ failed < <("$crowd" "$port" <<<"probe $port $connections /peers.tsv")
    ((failed == 0)) || { echo "$failed requests failed" >&2 && exit 1; }
    row '  processor time for a connection with one request, ms' "$(ticks "$rs") * $tick_ms / $connections"

    # A hundred at a time: else the memory of thousands of handshakes would count.
    before=$(kilobytes "$rs" VmRSS) open=$(descriptors)
    for ((i = 0; i < 20; i++)); do
        (echo 'hold 100 0 0 /' && sleep 6) | "$crowd" "$port" >/dev/null &
        sleep 0.2
    done
    row '  memory for an idle connection, KB' "($(kilobytes "$rs" VmRSS) - $before) / ($(descriptors) - $open)"
    wait $!

    t0=$EPOCHREALTIME
    for ((i = 0; i < 100; i++)); do "$P2PDI" peers -q --rs "127.0.0.1:$port" >/dev/null; done
    row '  the whole command "p2pdi peers", ms' "($EPOCHREALTIME - $t0) * 1000 / 100"
    end "$rs"
done
