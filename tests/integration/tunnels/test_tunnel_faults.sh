#!/bin/bash
# Downloads through tunnels outlast a restart of the server and a forgetful router.
# They leave the tunnel once the direct way works.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
export P2PDI_TIMEOUT_FACTOR=1 # its steps wait until connections are given up
host anna nat
host ben firewall
host carl nat
host dora firewall
at anna.r sh -c 'cd /proc/sys/net/netfilter; echo 0 >nf_conntrack_tcp_loose; echo 20 >nf_conntrack_tcp_timeout_established'
document anna.rfcs 8000
document dora.rfcs 8001 40000
for n in {1..300}; do document ben.rfcs "$n" 500; done
server rs
holder anna --tunnel
holder ben --tunnel --up 40k --compress never

echo 'the server restarts'
on carl start get get 1-300 --json --rs "$rs" --share ben.copy
event get 'done'
kill "${pid[rs]}"
ended rs 143
server rs
for n in {1..20}; do event get 'done'; done
[[ $(field tunnel) == true ]] || fail "$line"

echo 'the firewalls open, one of them in the middle of a long document'
holder dora --tunnel --up 5k --compress never
on carl start long get 8001 --json --rs "$rs" --share dora.copy
event long start
for name in ben dora; do at $name nft delete table inet wall; done
while [[ $(field tunnel) == true ]]; do event get 'done'; done
say ben 'limit up off'
ended get 0
diff -r -x '.*' ben.rfcs ben.copy
event long start
say dora 'limit up off'
event long 'done'
[[ $(field tunnel) == false ]] || fail "$line"
ended long 0
cmp dora.rfcs/rfc8001.txt dora.copy/rfc8001.txt
ended dora 0

echo 'the router forgets idle connections, but not the tether'
settle anna keepalive 'sleep 23'
gets 0 carl 8000
ended anna 0
ended ben 0
