#!/bin/bash
# The server's machine has two network cards, and its peers name the server by the first one. The other machine reaches
# only the second. A peer that listens on both is listed at the second; one that listens on the first alone is not.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"

ip link add w0 type veth peer name w1
ip addr add 10.7.0.1/24 dev w0
ip link set w0 up
ip link set w1 up

# serving NAME NUMBER LISTEN
serving() {
    document "$1.rfcs" "$2"
    start "$1" peer --batch --json --rs 10.7.0.1:7000 --listen "$3" --share "$1.rfcs" --state "$work/$1.state"
    offer "$1" 1
}
there() { P2PDI=$work/p2pdi.there expect "$@"; }
start rs rs --listen :7000 --state "$work/rs.state" --json
event rs listening
serving both 8601 :20001
serving first 8602 10.7.0.1:20002

there 0 far peers --rs 10.9.0.1:7000 --json
has far.log '"host":"10.9.0.1","port":20001' '"host":"10.7.0.1","port":20002'
there 0 get get 8601 --rs 10.9.0.1:7000 --share new.rfcs --state "$work/new.state"
cmp both.rfcs/rfc8601.txt new.rfcs/rfc8601.txt

# The server's own machine sees the addresses as they were registered.
expect 0 near peers --rs 10.9.0.1:7000 --json
has near.log '"host":"10.7.0.1","port":20001'

# A server that has started again finds that out anew.
kill -TERM "${pid[rs]}"
ended rs 143
start rs rs --listen :7000 --state "$work/rs.state" --json
event rs listening
for ((tries = 0; tries < patience * 5; tries++)); do
    there 0 again peers --rs 10.9.0.1:7000 --json
    ! grep -qF '"host":"10.9.0.1","port":20001' again.log || break
    sleep 0.2
done
has again.log '"host":"10.9.0.1","port":20001'
