#!/bin/bash
# A peer is started before its server's name resolves, as at boot. Later the server moves, and its name leads to
# the new address. The peer finds it both times, with nobody telling it. The names are in a file of hosts of our own.
if [[ -z ${SERVER_NAME-} ]]; then
    unshare -rnm true 2>/dev/null || { echo "no namespaces here"; exit 77; }
    SERVER_NAME=1 exec unshare -rnm "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

ip link set lo up
echo '127.0.0.1 localhost' >hosts
mount --bind hosts /etc/hosts

start a peer --json --rs server.test:4600 --share a.rfcs --state "$work/a.state" --listen 127.0.0.1:0
event a error
has a.log 'server.test:4600 does not resolve'

for address in 127.0.0.2 127.0.0.3; do
    start rs rs --listen "$address:4600" --state "$work/$address.state" --json
    event rs listening
    printf '127.0.0.1 localhost\n%s server.test\n' "$address" >hosts
    event a registered
    kill -TERM "${pid[rs]}"
    ended rs 143
done
kill -TERM "${pid[a]}"
ended a 143
