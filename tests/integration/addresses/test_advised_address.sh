#!/bin/bash
# The server advises the address of its network adapter: not that of a bridge for containers, nor that of a VPN.
if [[ -z ${OWN_NETWORK-} ]]; then
    unshare -rn sh -c 'ip tuntap add mode tun && ip link add type veth' 2>/dev/null || { echo "no network of its own here"; exit 77; }
    OWN_NETWORK=yes exec unshare -rn "$BASH" "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

advises_adapter() {
    "$P2PDI" rs --state "$1" >"$1.log" 2>&1 </dev/null &
    says "$1.log" '--rs '
    has "$1.log" 192.168.1.20
    kill $!
    wait $! || :
}

ip link add docker0 type veth peer name container
ip link add eth1 type veth peer name switch
ip tuntap add tun0 mode tun
for link in lo docker0 container eth1 switch tun0; do ip link set $link up; done
ip address add 172.17.0.1/16 dev docker0
ip address add 192.168.1.20/24 dev eth1
ip route add default via 192.168.1.1
advises_adapter plain

ip address add 10.8.0.6/24 dev tun0
for half in 0.0.0.0/1 128.0.0.0/1; do ip route add $half dev tun0; done
advises_adapter vpn
