#!/bin/bash
# Every command reaches a peer behind NAT or on an isolating Wi-Fi if its owner agrees, and says what to type if not.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna nat
host ben isolated
host carl isolated
document anna.rfcs 8601
document ben.rfcs 8602
echo '   The quokka is counted twice.' >>anna.rfcs/rfc8601.txt
server rs
says rs.err --tunnel

echo 'without consent nothing passes, and each message names the option'
holder anna
has anna.log '"tunnel":false'
has anna.err --tunnel
with_factor 1 gets 1 carl all
has get.log --tunnel
for command in ls 'search quokka' 'read 8601' 'get 8601' 'verify --share ben.rfcs'; do
    # shellcheck disable=SC2086 # its words
    ! with_factor 1 ./p2pdi@carl $command --rs "$rs" &>said.log || has_not said.log quokka
    has said.log --tunnel
done
metric_is tunnels_total 0 || fail 'a tunnel was made'
on anna expect 3 doctor doctor --rs "$rs"
has doctor.log 'peer --tunnel'
on anna expect 0 doctor doctor --rs "$rs" --tunnel
has doctor.log 'through the server'
! grep -q 'try: .*40001' doctor.log || fail 'doctor opens a port that nothing uses'

echo 'doctor finds the isolation'
with_factor 2 holder ben
with_factor 1 on carl expect 0 doctor doctor --rs "$rs"
has doctor.log "the server can reach ${outer[ben]}" Wi-Fi container sleeping --tunnel

echo 'with consent all commands work'
settle anna tunnel keepalive
on carl expect 0 peers peers --rs "$rs"
[[ $(awk '{ printf "%s ", $NF }' peers.log) == 'Tunnel yes no ' ]] || fail 'the table hides who allows tunnels'
on carl expect 0 peers peers --rs "$rs" --json
has peers.log '"allows_tunnels":true'
settle ben 'tunnel on' keepalive
gets 0 carl all
cmp anna.rfcs/rfc8601.txt got/rfc8601.txt
cmp ben.rfcs/rfc8602.txt got/rfc8602.txt
(($(grep -c '"done".*"tunnel":true' get.log) == 2)) || fail 'the events hide the way'
prints() { ./p2pdi@carl "${@:2}" --rs "$rs" 2>&1 | grep -F "$1" >/dev/null; }
prints 'Number 8602' ls
eventually prints 8601 search quokka # once it has indexed its text
prints quokka read 8601
prints 'Number 8601' info 8601
on carl expect 0 verify verify --share got --rs "$rs"
on carl start mirror mirror --rs "$rs" --share mirrored
eventually cmp -s anna.rfcs/rfc8601.txt mirrored/rfc8601.txt
document anna.rfcs 8603
eventually cmp -s anna.rfcs/rfc8603.txt mirrored/rfc8603.txt
kill "${pid[mirror]}"
ended mirror 143
settle ben pquery rfcquery peers
grep -q '"peers".*"tunnel":true' ben.log || fail 'the list of peers hides the way'

echo 'through a tunnel a peer lists only its own RFCs'
line=$(grep -E '"(listening|registered)"' ben.log)
exec {direct}<>"/dev/tcp/${outer[ben]}/$(field port)" {tunnel}<>"/dev/tcp/$hub/65423"
printf 'TUNNEL P2P-DI/1.0\r\nPeer: %s\r\nPort: %s\r\n\r\n' "$(field peer)" "$(field port)" >&"$tunnel"
read -r -u "$tunnel" _
index_on() { printf 'GET RFC-Index P2P-DI/1.0\r\nConnection: close\r\n\r\n' >&"$1" && cat <&"$1"; }
index_on "$direct" >direct.log
index_on "$tunnel" >tunnel.log
has direct.log 'Number 8601'
has tunnel.log 'Number 8602'
has_not tunnel.log 'Number 8601'

echo 'a running peer is not held up by a closed laptop that has nothing new'
settle ben 'get all'
freeze "${pid[anna]}"
say ben 'get all'
event ben complete
[[ $(field ok) == true ]] || fail "$line"
has_not_yet ben.err '"event":"complete"' 'waiting for'
kill -CONT "${pid[anna]}"

echo 'a get never gives, nor does a peer on loopback'
P2PDI_TUNNEL=yes gets 0 carl all --trace
has_not get.err Tunnel:
on carl expect 2 loop peer --rs "$rs" --listen 127.0.0.1:0 --tunnel --trace -c 'register; tunnel'
has loop.err 'only on a loopback address'
has_not loop.err Tunnel:

echo 'the consent does not hold for a server that was only found'
kill "${pid[rs]}"
ended rs 143
server rs --discover
on carl expect 2 found peer --discover --tunnel --trace -c 'register; tunnel'
has found.err REGISTER 'not specified with --rs'
has_not found.err Tunnel:

echo 'with a key giving is the default'
expect 0 key key new --key team.key
server keyed --key team.key --listen :7000
rs=$hub:7000
ended anna 0
holder anna --key team.key
gets 0 carl 8601 --key team.key --trace
has get.err REGISTER
has_not get.err Tunnel:
ended anna 0
holder anna --key team.key --tunnel=no
with_factor 1 gets 1 carl 8601 --key team.key
