#!/bin/bash
# Two servers reach one peer at two addresses. An asker that reaches only the second one needs no tunnel.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna open
host carl open
ip addr add 10.9.1.1/24 dev eth0
at anna ip addr add 10.9.1.2/24 dev eth0
at carl ip addr add 10.9.1.3/24 dev eth0
at carl ip addr add 10.9.1.4/24 dev eth0
at anna nft "table ip wall { chain arriving { type filter hook input priority 0;
    ip daddr ${outer[anna]} ip saddr != $hub drop; }; }"
document anna.rfcs 8601
expect 0 key key new --key team.key
export P2PDI_KEY=$work/team.key
server rs
server second --listen 10.9.1.1:7000
rs=$hub,10.9.1.1:7000
holder anna --listen :20001
has second.err '10.9.1.2:20001 registered'

echo 'it gives directly, to the address on which the asker listens, and counts once'
at anna nft 'table ip own { chain arriving { type filter hook input priority 0; ip saddr 10.9.1.3 drop; }; }'
holder carl --tunnel=no --listen 10.9.1.4:20002
settle carl pquery rfcquery 'get 8601'
has carl.log '"rfcs":1,"entries":1,'
grep -q '"done".*"tunnel":false' carl.log || fail 'it took a tunnel'
ended carl 0
at anna nft delete table ip own

echo 'doctor tries both addresses'
./p2pdi@carl doctor --rs "$rs" --share carl.rfcs >doctor.log 2>&1 || true
has doctor.log 'this machine can reach all tested peers (1)'

echo 'a stranger without the key has the second address here'
at carl ip addr add 10.9.1.2/32 dev lo
on carl start stranger rs --json --key none --listen 10.9.1.2:20001 --state "$work/stranger.state"
event stranger listening
gets 0 carl 8601
grep -q '"done".*"tunnel":true' get.log || fail 'it took another way'
