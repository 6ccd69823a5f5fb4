# shellcheck shell=bash
# Sourced in place of lib.sh by scripts that need hosts behind NAT and firewalls. This machine is the host `hub`, at $hub.
if [[ -z ${CAMPUS-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    CAMPUS=1 exec unshare -rn "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
export PATH=$PATH:/usr/sbin
nft --check 'table ip t { chain c { type nat hook postrouting priority 100; ct state new masquerade; }; }' 2>/dev/null ||
    { echo "no NAT here"; exit 77; }

declare -A outer # the address at which the hub sees a host
hub=10.9.0.1 plugs=0 inside=14 program=$P2PDI
pid[@hub]=$$
ip link set lo up

# at HOST COMMAND...: runs it in that host's network.
at() { nsenter -t "${pid[@$1]}" -n "${@:2}"; }
# on HOST FUNCTION...: calls `start` or `expect` for p2pdi on that host.
on() { P2PDI=$work/p2pdi@$1 "${@:2}"; }

# install_on HOST PROGRAM
install_on() {
    mkdir -p "home@$1"
    printf '#!/bin/bash\nXDG_STATE_HOME=%q exec nsenter -t %s -n %q "$@"\n' "$work/home@$1" "${pid[@$1]}" "$2" >"p2pdi@$1"
    chmod +x "p2pdi@$1"
}
machine() {
    unshare -n sleep infinity &
    pid[@$1]=$!
    eventually is_apart $!
    at "$1" ip link set lo up
    install_on "$1" "$program"
}
# cable HOST ADDRESS BOX: to the bridge of that box, whose port has the host's name.
cable() {
    ip link add name eth0 netns "${pid[@$1]}" type veth peer name "$1" netns "${pid[@$3]}"
    at "$3" ip link set dev "$1" master br0 up
    at "$1" ip addr add "$2/24" dev eth0
    at "$1" ip link set eth0 up
}
plug() {
    outer[$1]=10.9.0.$((++plugs))
    cable "$1" "${outer[$1]}" switch
}
# shape RATE HOST...: limits their links to the switch, in both directions.
shape() {
    local name
    for name in "${@:2}"; do
        [[ -z ${pid[@$name.r]-} ]] || name=$name.r
        at "$name" tc qdisc replace dev eth0 root tbf rate "$1" burst 32k latency 100ms
        at switch tc qdisc replace dev "$name" root tbf rate "$1" burst 32k latency 100ms
    done
}
# firewall HOST [PORT]: it drops each connection that comes in, but to that port.
firewall() {
    at "$1" nft "table inet wall { chain arriving { type filter hook input priority 0;
        iifname eth0 tcp dport != ${2:-1} ct state new drop; }; }"
}
# forward HOST OUTER_PORT PORT: its router forwards that port.
forward() {
    local inner
    read -r _ _ inner _ < <(at "$1" ip -4 -brief addr show eth0)
    at "$1.r" nft add rule ip nat arriving iifname eth0 tcp dport "$2" dnat to "${inner%/*}:$3"
}

# host NAME open | firewall | isolated | nat | beside OTHER. Behind NAT its router is the host NAME.r.
host() {
    machine "$1"
    case $2 in
    open) plug "$1" ;;
    firewall) plug "$1" && firewall "$1" ;;
    isolated) plug "$1" && at switch bridge link set dev "$1" isolated on ;;
    nat)
        host "$1.r" firewall
        # A bridge without an address of its own takes that of a new port, which cuts the other hosts off.
        at "$1.r" sh -ec 'ip link add br0 up address 02:00:00:00:00:01 type bridge; ip addr add 10.0.2.2/24 dev br0
            echo 1 >/proc/sys/net/ipv4/ip_forward'
        at "$1.r" nft 'table ip nat { chain arriving { type nat hook prerouting priority -100; };
            chain leaving { type nat hook postrouting priority 100; oifname eth0 masquerade; }; }'
        ;&
    beside)
        outer[$1]=${outer[${3:-$1}.r]} pid[@$1.r]=${pid[@${3:-$1}.r]}
        cable "$1" "10.0.2.$((++inside))" "$1.r"
        at "$1" ip route add default via 10.0.2.2
        ;;
    esac
}

machine switch
at switch ip link add br0 up type bridge
install_on hub "$program"
plug hub
rs=$hub

# server NAME [OPTION...]: a registration server on the hub.
server() {
    start "$1" rs --json --state "$work/$1.state" "${@:2}"
    event "$1" listening
}
# holder HOST [OPTION...]: a peer of $rs with the library HOST.rfcs. It has registered, and has its tethers.
holder() {
    mkdir -p "$1.rfcs"
    on "$1" start "$1" peer --batch --json --rs "$rs" --share "$1.rfcs" "${@:2}"
    offer "$1" "$(find "$1.rfcs/" -maxdepth 1 -name 'rfc[0-9]*' | wc -l)"
    settle "$1" keepalive
}
# settle NAME COMMAND...: waits until that peer has carried them out.
settle() {
    say "$@" status
    event "$1" status
}
# gets CODE HOST ARGUMENT...: `get` into the emptied folder `got`.
# The host forgets the peers that the server last named, or it could take a late server for one that is down.
gets() {
    rm -rf got "home@$2/p2pdi/peers"
    on "$2" expect "$1" get get --json --rs "$rs" --share got "${@:3}"
}
metric() { curl -s http://127.0.0.1:65423/metrics | awk -v name="p2pdi_$1{" 'index($1, name) == 1 { print $2 }'; }
metric_is() { [[ $(metric "$1") == "$2" ]]; }

# lead HOST OPTION...: starts the leader of an experiment, and sets $join.
lead() {
    on "$1" start leader experiment --json "${@:2}"
    event leader invitation
    join=$(field join)
}
# take_part HOST...: they join, and all end well. The report is in $line then.
take_part() {
    local name
    for name; do on "$name" start "$name" experiment --join "$join"; done
    patience=$((10 * patience)) event leader experiment
    for name in leader "$@"; do ended "$name" 0; done
}
