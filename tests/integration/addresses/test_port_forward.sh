#!/bin/bash
# Behind `ssh -L` all peers are listed at loopback. Nobody takes a local peer for the holder with the same port, and
# the advice tells a peer beside the server from one that has crashed here.
forwarder=$(realpath "$(dirname "$0")/../helpers/port_forward.py")
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna open
document hub.rfcs 8601
document anna.rfcs 8602
mkdir root
ln -s /proc root/proc # it shows whether a server runs on a host
export P2PDI_SYSTEM_ROOT=$work/root
rs=127.0.0.1:65423
python3 "$forwarder" out door 65423 >out.log &
nsenter -t "${pid[@anna]}" -n python3 "$forwarder" in door 65423 >in.log &
says out.log listening
says in.log listening

echo 'the server behind the forward is down'
gets 3 anna all
has get.log 'any forwarded port or proxy points to a running server'
server rs
holder hub --listen :20001

echo 'the peer beside the server needs a tunnel'
gets 1 anna all
has get.log --tunnel
on anna expect 0 doctor doctor --rs "$rs" --tunnel
has doctor.log 127.0.0.1:20001 "only the server's port" "peer --tunnel\` on that peer's machine" 'only through tunnels'

echo 'a local peer with its port does not hide that'
holder anna --listen :20001 --tunnel
gets 1 anna all
has get.log 127.0.0.1:20001 --tunnel
settle anna pquery
grep -q '"peers".*"port":20001' anna.log || fail 'the peer takes the holder for itself'

echo 'with a tunnel, a get and the local peer have its RFC'
settle hub tunnel keepalive
gets 0 anna all
cmp hub.rfcs/rfc8601.txt got/rfc8601.txt
cmp anna.rfcs/rfc8602.txt got/rfc8602.txt
on anna expect 0 read read 8601 --rs "$rs"
settle anna pquery 'get all'
cmp hub.rfcs/rfc8601.txt anna.rfcs/rfc8601.txt
say anna quit
ended anna 0

echo 'on the machine of the server, a port that refuses means a crash'
settle hub 'tunnel off' keepalive
kill -KILL "${pid[hub]}"
ended hub 137
./p2pdi@hub ls --rs "$rs" &>ls.log || true
has ls.log 127.0.0.1:20001
if grep -q '/rs/top$' /proc/net/unix; then # a very long path hides the server
    has_not ls.log --tunnel
fi
