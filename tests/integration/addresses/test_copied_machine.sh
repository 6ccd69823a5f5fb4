#!/bin/bash
# A machine is copied while its peer runs, cookie and all: both peers stay listed, each as itself. A peer whose machine
# lost its network and came back at another address is the same peer. The list has addresses that work for whoever asks.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"

# peer NAME MACHINE: with the state NAME.state, which counts for the library at that path alone.
peer() {
    on "$2" start "$1" peer --batch --json --rs "$rs" --share rfcs --state "$work/$1.state"
    event "$1" listening
    say "$1" register
    event "$1" registered
}

# ask FIRST-LINE: what the server answers the second machine is in answer.log.
ask() {
    at second timeout "$patience" bash -c "exec 3<>/dev/tcp/10.9.0.1/$port
        printf '$1\r\nHost: a\r\nConnection: close\r\n\r\n' >&3; cat <&3" >answer.log
}

# listed ADDRESS ID REACHABLE: is it so in the list as the second machine gets it?
listed() {
    ask 'PQUERY P2P-DI/1.0'
    grep -qP "^$1\t$2\t1\t.*\t$3\t" answer.log || fail "no $1 as peer $2, reachable: $3"
}

host first open
host second open
start rs rs --listen :0 --state "$work/rs.state" --json
event rs listening
port=$(field port)
rs=10.9.0.1:$port

peer original first
id=$(field peer)
freeze "${pid[original]}" # a snapshot: files must not vanish while they are copied
cp -a original.state copy.state
kill -CONT "${pid[original]}"
peer copy second
copied=$(field peer)
[[ $copied != "$id" ]] || fail "the copy has taken the record of the original"
has copy.err 'registering as a new peer'
for name in original copy original copy; do
    say "$name" keepalive pquery
    event "$name" peers
done
listed 10.9.0.2 "$id" yes
listed 10.9.0.3 "$copied" yes

# On the server's own machine. It is not known whether others can connect to it.
rs=127.0.0.1:$port
start local peer --batch --json --rs "$rs" --share local.rfcs --state "$work/local.state"
event local listening
say local register
event local registered
listed 10.9.0.1 "$(field peer)" unknown
expect 0 peers peers --rs "$rs"
has peers.log 127.0.0.1
for page in / /peers.tsv /peers.json; do
    ask "GET $page HTTP/1.1"
    has answer.log 10.9.0.1
    has_not answer.log 127.0.0.1
done
rs=10.9.0.1:$port

needs_linux 'TCP_INFO, which the last case needs'
# The server hears nothing of this end, and still has the connection.
at first ip link set eth0 down
sleep 1.1 # TCP asks nobody from whom it has heard in the last second
kill -KILL "${pid[original]}"
wait "${pid[original]}" || true
host third open
cp -a original.state moved.state
peer moved third
[[ $(field peer) == "$id" ]] || fail "it is another peer now: $line"
listed 10.9.0.4 "$id" yes
