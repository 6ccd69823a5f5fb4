#!/bin/bash
# Without --state, `p2pdi top` finds all that this user runs, wherever each has its state, and once.
# It runs in a network of its own, where nobody else's programs are.
if [[ -z ${ALONE-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    ALONE=1 exec unshare -rn "$0"
fi
export TMPDIR=/tmp # the system lists local sockets only by names of up to 107 bytes
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

ip link set lo up
mkdir home elsewhere system
ln -s /proc system
export P2PDI_SYSTEM_ROOT=$work/system
ln -s home link
export XDG_STATE_HOME=$work/link
start rs rs --listen 127.0.0.1:0 --json # its state is in the default place
event rs listening
rs=127.0.0.1:$(field port)
(cd elsewhere && exec "$P2PDI" peer --rs "$rs" --listen 127.0.0.1:0 --state relative </dev/null 2>../peer.err) &
pid[peer]=$!
says peer.err 'registered as'
expect 0 printed peer --print-config # these settings name the default place, which restricts nothing
install -D printed.log config/p2pdi/config
export XDG_CONFIG_HOME=$work/config
expect 0 all top --json
[[ $(grep -c '"event":"service"' all.log) == 2 ]] || fail "it does not list both: $(<all.log)"
has all.log '"kind":"rs"' '"kind":"peer"'
