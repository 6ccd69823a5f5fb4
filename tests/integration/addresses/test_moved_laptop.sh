#!/bin/bash
# A laptop runs the server and a peer, and gets another address. Its server still lists the colleague, whose address may be a
# stranger's by now. So the colleague hears no words until the server has heard from it again.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../helpers/lib_web.sh"

unset P2PDI_DEFAULT_RS
start rs rs --listen :65423 --state "$work/rs.state" --json
event rs listening
rs=127.0.0.1:65423
document a.rfcs 10
document b.rfcs 20
start_there b peer --batch --json --trace --rs 10.9.0.1,10.9.0.77 --share b.rfcs --state "$work/b.state"
offer b 1
with_factor 4 start_peer a
offer a 1
shows "http://$at/search?q=document" read/20

cable=$(ip -o address show to 10.9.0.1 | awk '{ print $2 }')
freeze "${pid[b]}"
ip address del 10.9.0.1/24 dev "$cable"
ip address add 10.9.0.77/24 dev "$cable"
answers 200 "http://$at/search?q=document+alpha"
has page read/10 'this machine has changed networks'

kill -CONT "${pid[b]}"
until=$((SECONDS + patience))
until [[ $(get "http://$at/search?q=document+beta") == 200 ]] && grep -q read/20 page; do
    ((SECONDS < until)) || fail 'the colleague gets no words after it has registered again'
    say b -register
    sleep 0.5
done
has_not_yet b.err beta alpha
