#!/bin/bash
# A laptop runs the server and a peer, and gets another address. Its colleague's address may be a stranger's by now. So the
# colleague is not listed, and hears no words, until the server has heard from it again.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../helpers/lib_web.sh"

restart_server() {
    if [[ -n ${pid[rs]-} ]]; then
        kill -TERM "${pid[rs]}"
        ended rs 143
    fi
    start rs rs --listen :65423 --state "$work/rs.state" --json
    event rs listening
}
# move FROM TO: changes this machine's address.
move() {
    ip address del "$1/24" dev v0
    ip address add "$2/24" dev v0
}
lists_colleague() { expect 0 peers peers && contains peers.log 10.9.0.2; }
omits_colleague() { ! lists_colleague; }

unset P2PDI_DEFAULT_RS
restart_server
rs=127.0.0.1:65423
document a.rfcs 10
document b.rfcs 20
start_there b peer --batch --json --trace --rs 10.9.0.1,10.9.0.77 --share b.rfcs --state "$work/b.state"
offer b 1
with_factor 4 start_peer a
offer a 1
shows "http://$at/search?q=document" read/20

# The peer notices a change of its own address even while the server still lists the colleague.
freeze "${pid[b]}"
ip address add 10.7.0.1/24 dev v0
ip route add 10.9.0.2 dev v0 src 10.7.0.1
answers 200 "http://$at/search?q=document+alpha"
has page read/10 'this machine has changed networks'
ip address del 10.7.0.1/24 dev v0

# For the server, only the address at which the colleague reached it counts, even if that is a secondary one.
move 10.9.0.1 10.9.0.50
eventually omits_colleague
expect 1 get get all --share got --state "$work/got.state"
has get.err '10.9.0.2' 'the server has just changed its address'
[[ -e got/rfc10.txt ]] || fail "the live peer's RFC is missing"
ip address add 10.9.0.1/24 dev v0
eventually lists_colleague
exec 8<>/dev/tcp/127.0.0.1/65423
printf 'PQUERY P2P-DI/1.0\r\nConnection: close\r\n\r\n' >&8
cat <&8 >list
exec 8>&-
has list 10.9.0.2
has_not list Moved # the address is back, so a dead peer must not make get fail
restart_server
lists_colleague || fail 'the colleague is not listed after a restart'
ip address del 10.9.0.1/24 dev v0

move 10.9.0.50 10.9.0.77
restart_server
omits_colleague || fail 'a restart revives an address of another network'

kill -CONT "${pid[b]}"
until=$((SECONDS + patience))
until [[ $(get "http://$at/search?q=document+beta") == 200 ]] && grep -q read/20 page; do
    ((SECONDS < until)) || fail 'the colleague gets no words after it has registered again'
    say b -register
    sleep 0.5
done
has_not_yet b.err beta alpha
