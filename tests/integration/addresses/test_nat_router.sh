#!/bin/bash
# A peer behind a NAT router, which is the other machine, downloads from one outside. It delays nobody who does not need
# it. When the router forwards its port, others download from it, and it learns that.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
export PATH=$PATH:/usr/sbin
"${other[@]}" nft list ruleset >/dev/null 2>&1 || { echo "no nftables here"; exit 77; }

unshare -n sleep 300 &
pid[home]=$!
home=(nsenter -t "${pid[home]}" -n)
eventually is_apart "${pid[home]}"
"${other[@]}" ip link add h0 type veth peer name h1 netns "${pid[home]}"
"${other[@]}" ip addr add 10.8.0.1/24 dev h0
"${other[@]}" ip link set h0 up
"${home[@]}" ip link set lo up
"${home[@]}" ip addr add 10.8.0.2/24 dev h1
"${home[@]}" ip link set h1 up
"${home[@]}" ip route add default via 10.8.0.1
"${other[@]}" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
"${other[@]}" nft -f - <<'END' || { echo "no NAT here"; exit 77; }
table ip nat {
    chain out {
        type nat hook postrouting priority 100
        oifname "v1" masquerade
    }
    chain in {
        type nat hook prerouting priority -100
    }
}
table ip filter {
    chain input {
        type filter hook input priority 0
        iifname "v1" ct state new drop
    }
}
END

offering_both out 8601

printf '#!/bin/bash\nexec %s %q "$@"\n' "${home[*]}" "$P2PDI" >p2pdi.there
document in.rfcs 8602
start_there in peer --batch --json --rs "$rs" --listen :20001 --share in.rfcs --state "$work/in.state"
event in listening
offer in 1
[[ $(field reachable) == no ]] || fail "the router lets others in: $line"
says in.err 'a NAT router'
say in 'get 8601'
event in complete
[[ $(field files) == 1 ]] || fail "it cannot download: $line"

with_factor 2 expect 0 get get 8601 --json --rs "$rs" --share got --state "$work/got.state"
line=$(grep '"complete"' get.log)
in_time "$(field us)" 2000000 'a get beside a peer that is not reached'

"${other[@]}" nft add rule ip nat in iifname v1 tcp dport 20001 dnat to 10.8.0.2
expect 0 get get 8602 --rs "$rs" --share got --state "$work/got.state"
end=$((SECONDS + patience))
until grep -q '"reachable":"yes"' status.log 2>/dev/null; do
    ((SECONDS < end)) || fail 'the server does not reach the peer'
    say in keepalive status
    event in status
    printf '%s\n' "$line" >status.log
done
