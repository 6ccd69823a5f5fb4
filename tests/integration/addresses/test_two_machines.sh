#!/bin/bash
# A peer on the server's own machine registers by loopback, and is listed elsewhere with an address that works.
# Another peer's machine gets a new address, with nobody telling the peer: the server soon lists it. So it does if the peer
# was just registering.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"

start rs rs --listen :0 --state "$work/rs.state" --json
event rs listening
port=$(field port)
rs=10.9.0.1:$port
start_there a peer --batch --json --rs "$rs" --share a.rfcs --state "$work/a.state"
event a listening
say a register
event a registered
id=$(field peer)
[[ $(field reachable) == yes ]] || fail "it is not reached: $line"

document b.rfcs 8601
start b peer --batch --json --rs "127.0.0.1:$port" --share b.rfcs --state "$work/b.state"
event b listening
offer b 1
say a 'wait peers 1 timeout 60' 'get 8601'
event a complete
[[ $(field files) == 1 ]] || fail "the document did not come: $line"
say b quit
ended b 0

expect 0 peers peers --rs "$rs"
has peers.log "10.9.0.2"

# It listens where only its own machine can connect. The server says so.
start_there c peer --json --rs "$rs" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state"
event c registered
[[ $(field reachable) == no ]] || fail "it seems to be reached: $line"
has c.err 'other machines cannot connect'
kill -TERM "${pid[c]}"
ended c 143

# move FROM TO: the other machine has another address from now on.
move() {
    "${other[@]}" ip addr add "$2/24" dev v1
    "${other[@]}" ip addr del "$1/24" dev v1
    "${other[@]}" ip addr replace "$2/24" dev v1
}

move 10.9.0.2 10.9.0.77
event a registered
[[ $(field peer) == "$id" ]] || fail "it is another peer now: $line"
expect 0 peers peers --rs "$rs"
has peers.log "10.9.0.77"
has_not peers.log "10.9.0.2 "
say a quit
ended a 0

start_there d peer --json --trace --rs "$rs" --share d.rfcs --state "$work/d.state"
freeze "${pid[rs]}"
says d.err 'REGISTER'
move 10.9.0.77 10.9.0.78
kill -CONT "${pid[rs]}"
event d registered
has_not_yet d.err '"event":"registered"' 'registration failed'
expect 0 peers peers --rs "$rs"
has peers.log "10.9.0.78"
