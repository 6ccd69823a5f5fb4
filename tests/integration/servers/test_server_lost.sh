#!/bin/bash
# The remembered peers also take the place of a server whose name does not resolve, and of one that was found in the
# network. The names are in a file of hosts of our own.
if [[ -z ${SERVER_LOST-} ]]; then
    unshare -rnm true 2>/dev/null || { echo "no namespaces here"; exit 77; }
    SERVER_LOST=1 CABLE=1 exec unshare -rnm "$0"
fi
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
export P2PDI_STATE=$work/state P2PDI_SHARE=$work/own.rfcs
there() { P2PDI=$work/p2pdi.there expect "$@"; }

echo '10.9.0.1 server.test' >hosts
mount --bind hosts /etc/hosts
start rs rs --listen :7000 --discover --state "$work/rs.state" --json
event rs listening
document a.rfcs 8601
start a peer --batch --json --rs 10.9.0.1:7000 --share a.rfcs --state "$work/a.state"
offer a 1

there 0 named read 8601 --rs server.test:7000
: >hosts
there 0 named get 8601 --rs server.test:7000 --share named.rfcs
has named.err 'the last known peers'
cmp a.rfcs/rfc8601.txt named.rfcs/rfc8601.txt

there 0 found read 8601 --discover
kill -TERM "${pid[rs]}"
ended rs 143
there 0 found read 8601 --discover
has found.err 'the last known peers'
there 3 off read 8601 --discover=no
P2PDI_DISCOVER='' there 3 unapproved read 8601

# A list is valid only while this machine reaches the peers from the same address. Other addresses do not matter.
ip_there() { "${other[@]}" ip "$@"; }
ip_there link add vpn type veth peer name far
ip_there address add 10.7.0.2/24 dev vpn
ip_there link set vpn up
there 0 named read 8601 --rs server.test:7000
ip_there address del 10.9.0.2/24 dev v1
ip_there address add 10.9.0.77/24 dev v1
there 3 moved get 8601 --rs server.test:7000 --share moved.rfcs --trace
has_not moved.err 'the last known peers' 10.9.0.1:
ip_there address del 10.9.0.77/24 dev v1
ip_there address add 10.9.0.2/24 dev v1
there 0 named read 8601 --rs server.test:7000

# No server is named, so the machine is alone once these peers are gone.
kill -TERM "${pid[a]}"
ended a 143
there 0 alone get 8601 --share named.rfcs --discover
has_not alone.err server
