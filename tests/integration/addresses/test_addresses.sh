#!/bin/bash
# Addresses of every kind, in a network of its own: link-local ones with and without their interface,
# and names of which some addresses are dead.
if [[ -z ${OWN_NETWORK-} ]]; then
    export OWN_NETWORK=yes
    unshare -rmn ip link add v0 type veth peer name v1 2>/dev/null || { echo "no network of its own here"; exit 77; }
    exec unshare -rmn "$BASH" "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

ip link set lo up
ip link add v0 type veth peer name v1
ip link add w0 type veth peer name w1
for link in v0 v1 w0 w1; do ip link set "$link" up; done
ip addr add 10.9.0.1/24 dev v0
ip -6 addr add fe80::99/64 dev v0 nodad || { echo "no IPv6 here"; exit 77; }
ip -6 addr add 2001:db8::1/64 dev v0 nodad
# what is sent there arrives nowhere
ip -6 neigh add 2001:db8::9 lladdr 02:00:00:00:00:09 dev v0 nud permanent
cat >hosts <<'END'
127.0.0.1 localhost
2001:db8::9 rs.test
10.9.0.1 rs.test
2001:db8::9 dead.test
END
mount --bind hosts /etc/hosts
# no name server is there to be asked; a system without this file has other ways to find out
echo 'hosts: files' >nsswitch
[[ ! -e /etc/nsswitch.conf ]] || mount --bind nsswitch /etc/nsswitch.conf

# has FILE TEXT...: each text stands in the file.
has() {
    local file=$1 text
    shift
    for text; do grep -qF -- "$text" "$file" || fail "no '$text' in $file: $(cat "$file")"; done
}

# holder NAME SERVER: a peer that offers a document.
holder() {
    document "$1.rfcs" 8609 10
    start "$1" peer --rs "$2" --share "$1.rfcs" --state "$1.state" --json --batch
    event "$1" listening
    at=$(field port)
    say "$1" register
    event "$1" registered
}

start rs rs --listen '[fe80::99%v0]:0' --state rs --json
event rs listening
port=$(field port)
holder near "[fe80::99%v0]:$port"

# the interface is printed here, and is not told to others
"$P2PDI" peers --rs "[fe80::99%v0]:$port" --trace >list 2>trace || fail "$(cat trace)"
has trace "[fe80::99%v0]:$port"
has list 'fe80::99 '
! grep -E '^ +[^<-].*%' trace || fail "a zone is in a message"
"$P2PDI" get 8609 --rs "[fe80::99%v0]:$port" --share one --state state >/dev/null 2>&1 || fail "get by a link-local address"
"$P2PDI" get 8609 --rs "[fe80::99]:$port" --share two --state state >/dev/null 2>&1 || fail "get without an interface"
! "$P2PDI" peers --rs "[fe80::99%nowhere]:$port" 2>no || fail "an interface that is not there"
has no 'no such network interface'

# neither a dead address nor a dead server hides the others
start all rs --listen :0 --state all --json
event all listening
port=$(field port)
holder far "10.9.0.1:$port"
for servers in "rs.test:$port" "dead.test:$port,10.9.0.1:$port" "no-such.test,10.9.0.1:$port"; do
    with_factor 2 "$P2PDI" peers --rs "$servers" >list || fail "peers --rs $servers"
    with_factor 2 "$P2PDI" get 8609 --rs "$servers" --share "$servers" --state state >/dev/null 2>&1 || fail "get --rs $servers"
done

# a peer may be named, too, and one of its addresses may be dead
"$P2PDI" get 8609 from "rs.test:$at" --rs "10.9.0.1:$port" --share four --state state >got 2>&1 || fail "$(cat got)"
has got "from 10.9.0.1:$at"
! "$P2PDI" get 8609 from "no-such.test:$at" --rs "10.9.0.1:$port" --share four --state state 2>no || fail "no such peer"
has no 'unknown peer'

# an address without its interface is looked for on each
start local rs --listen '[fe80::99]:0' --state local --json
event local listening
# a name stands for an address that the default --rs reaches, and a peer registers from where it listens
cat >>hosts <<'END'
::1 localhost
END
start here rs --listen localhost:0 --state here --json
event here listening
[[ $(field host) == 127.0.0.1 ]] || fail "listening: $line"
start four peer --listen 127.0.0.1:0 --rs "localhost:$port" --share one --state four --json --batch
say four register
event four registered
"$P2PDI" peers --rs "10.9.0.1:$port" >list
! grep '^::1 ' list || fail "a peer that listens on IPv4 is listed with IPv6"
close_input four
ended four 0

close_input near
close_input far
ended near 0
ended far 0
for name in all here local rs; do
    kill -TERM "${pid[$name]}"
    ended "$name" 143
done
