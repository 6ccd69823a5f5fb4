#!/bin/bash
# The doctor says of a firewall only what a connection from another machine shows, and its commands help as they stand.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
export PATH=$PATH:/usr/sbin
unset P2PDI_DISCOVER P2PDI_DEFAULT_RS
nft list ruleset >/dev/null 2>&1 || { echo "no nftables here"; exit 77; }
if [[ -e /run/firewalld || -e /etc/iptables/rules.v4 ]] || grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf; then
    echo "the doctor's commands would change this machine's firewall"
    exit 77
fi
printf '#!/bin/sh\nexec "$@"\n' >sudo
chmod +x sudo
PATH=$work:$PATH

start rs rs --listen :0 --state "$work/rs.state" --json
event rs listening
rs=10.9.0.1:$(field port)
export P2PDI_SHARE=$work/rfcs P2PDI_STATE=$work/state
mkdir rfcs

cat >closed.nft <<END
table inet filter {
    chain input {
        type filter hook input priority filter; policy drop
        ct state established accept
        iif lo accept
    }
}
END

# advice CHECK: the command that the doctor shows for it.
advice() {
    sed -n "/^[a-z]* *$1 /{n;s/.*try: //p}" doctor.log
}

# 1. The peer is behind the firewall: the server's attempt shows it.
"${other[@]}" nft -f closed.nft
"${other[@]}" sh -c 'echo 40001 >/proc/sys/net/ipv4/ip_local_reserved_ports' # the doctor names this port
P2PDI=./p2pdi.there expect 3 doctor doctor --rs "$rs"
has doctor.log firewall 'peer --listen :40001' --announce
"${other[@]}" bash -c "$(advice reachable)"
P2PDI=./p2pdi.there expect 0 doctor doctor --rs "$rs" --listen :40001
has doctor.log 'the server reaches port 40001'

# Its own firewall drops the answers to a search.
P2PDI=./p2pdi.there expect 3 search peers
has search.err firewall --rs
"${other[@]}" nft flush ruleset

# 2. The server is behind it: that cannot be seen from its machine.
nft -f closed.nft
expect 0 doctor doctor --rs "$rs"
has doctor.log 'cannot be tested locally' "p2pdi ls --rs $rs"
bash -c "$(advice ports)"
P2PDI=./p2pdi.there expect 0 search peers
has search.err "$rs"
