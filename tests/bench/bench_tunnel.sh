#!/bin/bash
# What tunnels cost, among hosts on one switch. Task 1 at a distance is in bench_swarm.sh --nat.
# Usage: bench_tunnel.sh [ROUNDS [PART...]]; the parts are one, memory, scarce, experiment and twenty.
set -eu
if [[ -z ${CAMPUS-} ]]; then
    . "$(dirname "$0")/lib.sh"
    describe
    echo "work    $(documents set600 "$docs/600" 600), $(documents seed60 "$docs/60" 60)"
    TMPDIR=$work SETS=$docs P2PDI=$(realpath "$P2PDI") CAMPUS=1 unshare -rn "$0" "$@"
    exit
fi
tests=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=tests/integration/helpers/campus.sh
. "$tests/integration/helpers/campus.sh"
rounds=${1:-3}
(($# > 1)) || set -- "$rounds" one memory scarce experiment twenty
middle() { sort -n "$1" | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }
compare() { awk -v a="$2" -v b="$3" -v what="$1" 'BEGIN { printf "%-34s %6.2f s, direct %6.2f s: %.2f\n", what, a / 1e6, b / 1e6, a / b }'; }
stop() { kill "${pid[$1]}" && ended "$1" 143; }

one() {
    host direct open
    host tunnel nat
    host asker nat
    server rs
    for name in direct tunnel; do cp -r "$SETS/600" $name.rfcs; done
    for rate in 20mbit 100mbit; do
        shape $rate hub direct tunnel asker
        for compress in auto never; do
            rm -f ./*.us
            for ((round = 0; round < rounds; round++)); do
                for name in direct tunnel; do
                    holder $name --tunnel --search=no --precompress=no --compress $compress
                    gets 0 asker all
                    line=$(grep '"complete"' get.log) && field us >>$name.us
                    diff -r -x '.*' "$SETS/600" got
                    ended $name 0
                done
            done
            compare "600 RFCs, $rate, --compress $compress" "$(middle tunnel.us)" "$(middle direct.us)"
        done
    done
    stop rs
}

memory() {
    PYTHONPATH=$tests/integration/helpers python3 -B - "$patience" <<'END'
from tunnel_wire import Giver, Path, running, socket_bytes, stall, time
with running("rs", files=8192) as server:
    def resident():
        return int(Path(f"/proc/{server.pid}/statm").read_text().split()[1]) * 4096
    givers = [Giver(20001), Giver(20002)]
    before = resident()
    tunnels = [giver.join(giver.call()) for giver in givers * 200]
    print(f"an idle tunnel: {(resident() - before) / len(tunnels):.0f} bytes of the process")
    for _ in range(10):
        for link in sum(tunnels[:20], ()):
            stall(link)
        time.sleep(0.1)
    print(f"one that stalls both ways: {socket_bytes() / 20e6:.2f} MB of socket buffers")
END
}

# Have all peers of `scarce` finished? Fails the benchmark if one has ended.
all_complete() {
    local name
    for name; do kill -0 "${pid[$name]}" 2>/dev/null || fail "$name has ended: $(tail -n 3 "$name.said")"; done
    for name; do contains "$name.events" '"complete"' || return 1; done
}

# Peers behind one router want more tunnels than the server has. More peers would measure the processors.
scarce() {
    local files=("$SETS"/600/*) names=(s{0..23})
    local each=$((600 / ${#names[@]}))
    host room nat
    shape 1gbit hub
    printf '#!/bin/bash\nulimit -n 3130 && exec %q "$@"\n' "$P2PDI" >p2pdi.limited
    chmod +x p2pdi.limited
    P2PDI=$work/p2pdi.limited server rs
    for n in "${!names[@]}"; do
        host "s$n" beside room
        mkdir "s$n.rfcs" && cp "${files[@]:n*each:each}" "s$n.rfcs"
    done
    SECONDS=0
    # With one port for all, the server would need two probes for each peer.
    for n in "${!names[@]}"; do
        "./p2pdi@s$n" peer --json --rs "$rs" --share "s$n.rfcs" --listen :$((40001 + n)) --tunnel --search=no --precompress=no \
            -c "wait rfcs $each; register; wait peers $((${#names[@]} - 1)); get all; hold" </dev/null >"s$n.events" 2>"s$n.said" &
        pid[s$n]=$!
    done
    patience=600 eventually all_complete "${names[@]}"
    echo "${#names[@]} behind one router: $(grep -l '"complete".*"ok":true' s*.events | wc -l) finish in $SECONDS s;" \
        "$(metric tunnels_total) tunnels, $(metric tunnels_refused_total) refusals"
    for name in "${names[@]}"; do diff -rq -x '.*' "$SETS/600" "$name.rfcs" && kill "${pid[$name]}"; done
    stop rs
}

experiment() {
    for kind in open nat; do
        for name in "$kind"{1..5}; do host "$name" $kind; done
        shape 100mbit hub "$kind"{1..5}
        lead hub --machines 6 --up 1m --rfcs "$SETS/60" --repeat "$rounds"
        take_part "$kind"{1..5}
        grep -o '"slowest_us":[0-9]*' <<<"$line" | cut -d: -f2 >$kind.us
    done
    printf '%s\n' centralised best worst swarm | paste - nat.us open.us |
        while read -r task nat open; do compare "experiment, $task" "$nat" "$open"; done
}

twenty() {
    local kinds=(open nat firewall isolated)
    for n in {1..19}; do host "t$n" "${kinds[n % 4]}"; done
    shape 100mbit hub t{1..19}
    SECONDS=0
    lead hub --machines 20 --rfcs "$SETS/60" --repeat 5
    take_part t{1..19}
    echo "twenty mixed computers finish each arrangement five times in $SECONDS s"
}

for part in "${@:2}"; do
    [[ $part =~ ^(one|memory|scarce|experiment|twenty)$ ]] || fail "there is no part $part"
    "$part"
done
exec 2>/dev/null # the shell would report each host that it ends
