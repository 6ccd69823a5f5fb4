#!/bin/bash
# Peers and servers are reached on machines with many addresses, many links and forwarded ports.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
export PATH=$PATH:/usr/sbin
unset P2PDI_DISCOVER P2PDI_DEFAULT_RS

# 1. The server is found beside 24 other links, and its network has no IPv6.
"${other[@]}" sh -c 'echo 1 >/proc/sys/net/ipv6/conf/v1/disable_ipv6' || true
for i in {1..12}; do
    echo "link add a$i type veth peer name b$i"
    printf 'addr add 172.2%s/24 dev %s\nlink set %s up\n' "0.$i.1" "a$i" "a$i" "1.$i.1" "b$i" "b$i"
done | ip -batch -
start rs rs --listen :0 --state "$work/rs.state" --json
event rs listening
rs_port=$(field port)
rs=10.9.0.1:$rs_port
P2PDI=./p2pdi.there expect 0 found peers
has found.err "$rs"

# listed NAME ADDRESS OPTION...: a peer on the other machine registers, and is listed there.
listed() {
    local name=$1 address=$2
    shift 2
    document "$name.rfcs" 91001
    start_there "$name" peer --json --rs "$rs" --share "$name.rfcs" --state "$work/$name.state" "$@"
    event "$name" registered
    expect 0 list peers --json --rs "$rs"
    has list.log "\"host\":\"${address%:*}\",\"port\":${address#*:}"
}

# 2. A peer is listed at the address on which it listens.
"${other[@]}" ip addr add 10.9.0.3/24 dev v1
listed second 10.9.0.3:20001 --listen 10.9.0.3:20001
expect 0 get get 91001 --rs "$rs" --share got.rfcs --state got.state

# If the server has no route to that address, the peer still registers.
"${other[@]}" ip addr add 10.7.0.1/32 dev lo
listed apart 10.9.0.2:20002 --listen 10.7.0.1:20002

# 3. It is listed at the port that it announces.
listed mapped 10.9.0.2:50000 --listen :20003 --announce 50000
expect 2 low peer --announce 80

# 4. The server's name has twenty dead addresses before the right one.
# The resolver puts the addresses of the machine's own network first. These refuse at once.
printf '%s many.test\n' 10.9.0.{100..119} 172.20.1.1 >hosts
printf 'addr add %s/24 dev v1\n' 10.9.0.{100..119} | "${other[@]}" ip -batch -
"${other[@]}" ip route add default via 10.9.0.1
printf '#!/bin/bash\nexec %s unshare -m sh -c %q - "$@"\n' "${other[*]}" \
    "mount --bind hosts /etc/hosts && exec ${P2PDI@Q} \"\$@\"" >p2pdi.hosts
chmod +x p2pdi.hosts
P2PDI=./p2pdi.hosts expect 0 named peers --rs "many.test:$rs_port"
has named.log 10.9.0.3
