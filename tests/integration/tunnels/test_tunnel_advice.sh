#!/bin/bash
# No command advises --tunnel for a peer that has crashed or hangs. doctor advises it for a peer beside a firewalled server.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna open
host ben open
document anna.rfcs 8601
document ben.rfcs 8602
server rs
holder anna --listen :20001
has anna.log '"reachable":"yes"'

echo 'a peer that accepts connections, and then says nothing, needs no tunnel'
freeze "${pid[anna]}"
askers=()
for command in ls 'search document' 'read 8601'; do
    # shellcheck disable=SC2086 # its words
    with_factor 2 ./p2pdi@ben $command --rs "$rs" --state "state.${command% *}" &>"hung.${command% *}" &
    askers+=($!)
done
wait "${askers[@]}" || true
kill -CONT "${pid[anna]}"
for said in hung.*; do
    has "$said" "${outer[anna]}:20001"
    has_not "$said" --tunnel
done

echo 'a port that refuses is not blamed on the network'
# The peer stays alive behind the refusal, or the server would soon leave it out as dead.
at anna nft "table ip gone { chain arriving { type filter hook input priority 0; tcp dport 20001 reject with tcp reset; }; }"
for command in ls 'search document' 'read 8601' 'get all' 'get 8601' 'verify --share ben.rfcs' 'peer --batch' doctor; do
    # shellcheck disable=SC2086 # its words
    ./p2pdi@ben $command --rs "$rs" &>said.log <<<$'register\npquery\nrfcquery' || true
    has said.log "${outer[anna]}:20001"
    has_not said.log --tunnel
done
has said.log 'probably exited'
on ben start mirror mirror --rs "$rs" --share mirrored
says mirror.err 'no response from 1 peer'
kill "${pid[mirror]}"
ended mirror 143
has_not mirror.err --tunnel
ended anna 0

echo "only the server's port is open"
rs=127.0.0.1 holder hub --listen :20002
firewall hub 65423
with_factor 2 on ben expect 0 doctor doctor --rs "$rs"
has doctor.log "$hub:20002" "only the server's port" "peer --tunnel\` on that peer's machine"

echo "beside the server, a peer with tunnels needs no open port, but the server does"
on hub expect 0 doctor doctor --rs "$rs" --listen :20003 --tunnel
grep -v ' listen ' doctor.log >advice.log
has advice.log 'open TCP port 65423'
has_not advice.log 20003
