#!/bin/bash
# Two peers have one address and port, and one peer has two addresses. Each gives, and counts once.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna nat
host ben beside anna
host carl open
forward anna 20001 20001
document anna.rfcs 8601
document ben.rfcs 8602
server rs

lists() { (($(./p2pdi@carl peers --rs "$rs" 2>/dev/null | grep -c '^10[.]') == $1)); }
both_give() {
    eventually lists 2
    gets 0 carl 8601 8602
    grep -q "\"done\".*8601.*${outer[anna]}:20001.*\"tunnel\":false" get.log || fail 'anna has lost her port'
    grep -q '"done".*8602.*"tunnel":true' get.log || fail 'ben has not given'
}

echo 'the peer that answers at the port comes first'
holder anna --listen :20001 --tunnel
holder ben --listen :20001 --tunnel
both_give

for consent in yes no; do
    echo "it crashes, the other one takes its place, and it returns with --tunnel=$consent"
    kill -KILL "${pid[anna]}"
    ended anna 137
    eventually metric_is tethers_held 1
    settle ben register keepalive
    lists 1 || fail 'the crashed peer keeps its place'
    holder anna --listen :20001 --tunnel=$consent
    both_give
done
ended anna 0
ended ben 0

echo 'two servers see one peer at two addresses'
ip addr add 10.9.1.1/24 dev eth0
at anna.r ip addr add 10.9.1.2/24 dev eth0
at carl ip addr add 10.9.1.3/24 dev eth0
server second --listen 10.9.1.1:7000
rs=$hub,10.9.1.1:7000
holder ben --tunnel --listen :20002
eventually grep -q '10.9.1.2:20002 registered' second.err
with_factor 2 holder carl
settle carl pquery rfcquery
has carl.log '"rfcs":1,"entries":1,'

echo 'either server carries it'
freeze "${pid[rs]}"
settle carl 'get 8602'
kill -CONT "${pid[rs]}"
cmp ben.rfcs/rfc8602.txt carl.rfcs/rfc8602.txt
ended ben 0
ended carl 0

echo 'each server lists another peer at one address and port'
server third --listen :7001
rs=$hub holder anna --tunnel --listen :20003
rs=$hub:7001 holder ben --tunnel --listen :20003
for rs in "$hub,$hub:7001" "$hub:7001,$hub"; do
    gets 0 carl all
    [[ -e got/rfc8601.txt && -e got/rfc8602.txt ]] || fail "one of them is lost with $rs"
done

echo 'one of them sleeps, and what the other one holds does not excuse it'
rs=$hub,$hub:7001
for sleeper in anna:8601 ben:8602; do
    freeze "${pid[${sleeper%:*}]}"
    with_factor 1 gets 1 carl all
    kill -CONT "${pid[${sleeper%:*}]}"
    has get.log "no other peer has RFC ${sleeper#*:}"
done

echo 'the first server answers late, and the other peer keeps the address'
rm -r carl.rfcs
with_factor 2 holder carl --listen :20004
freeze "${pid[rs]}"
settle carl pquery rfcquery
kill -CONT "${pid[rs]}"
knows_both() { settle carl pquery && (($(field peers) == 2)); }
eventually knows_both
finds_both() { at carl curl -s 'http://127.0.0.1:20004/search?q=test+document' >page && grep -q read/8601 page && grep -q read/8602 page; }
eventually finds_both
settle carl 'get all'
grep -q "\"done\".*8602,.*${outer[ben]}:20003" carl.log || fail 'ben has lost the address'
cmp anna.rfcs/rfc8601.txt carl.rfcs/rfc8601.txt
ended carl 0

echo 'a peer is named before any list is known'
rs=$hub:7001
with_factor 2 holder carl
say carl "rfcquery ${outer[ben]}:20003"
event carl index

echo 'the server loses its records, and gives that id to another peer with the same port'
ended ben 0
host emil nat
document emil.rfcs 8604
kill "${pid[third]}"
ended third 143
freeze "${pid[carl]}"
server fourth --listen :7001
holder emil --tunnel --listen :20003
kill -CONT "${pid[carl]}"
say carl register pquery "rfcquery ${outer[ben]}:20003"
ended carl 1
has carl.log 'cannot fetch an index'

echo 'a willing peer that sleeps is not told to type --tunnel'
freeze "${pid[emil]}"
with_factor 1 ./p2pdi@carl ls --rs "$rs" >ls.log 2>&1 || true
kill -CONT "${pid[emil]}"
has ls.log "cannot fetch the list of RFCs from ${outer[emil]}:20003"
! grep -e --tunnel ls.log || fail 'it has typed that'

ip addr add fd00::1/64 dev eth0 nodad 2>/dev/null || exit 0
echo 'over IPv6'
host dora firewall
at dora ip addr add fd00::2/64 dev eth0 nodad
at carl ip addr add fd00::3/64 dev eth0 nodad
rs='[fd00::1]'
document dora.rfcs 8603
holder dora --tunnel
gets 0 carl 8603
grep -q '"done".*fd00::2.*"tunnel":true' get.log || fail 'it took another way'
