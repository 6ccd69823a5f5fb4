# shellcheck shell=bash
# Sourced in place of lib.sh by scripts that need a second machine: a network namespace, joined to this one by a
# cable. This machine is 10.9.0.1, the other one 10.9.0.2. "${other[@]}" runs a command there, and the program
# p2pdi.there is p2pdi there.
if [[ -z ${CABLE-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    CABLE=1 exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

unshare -n sleep infinity &
pid[cable]=$!
other=(nsenter -t "${pid[cable]}" -n)
eventually is_apart "${pid[cable]}"
ip link add v0 type veth peer name v1 netns "${pid[cable]}"
ip link set lo up
ip addr add 10.9.0.1/24 dev v0
ip link set v0 up
"${other[@]}" ip link set lo up
"${other[@]}" ip addr add 10.9.0.2/24 dev v1
"${other[@]}" ip link set v1 up
printf '#!/bin/bash\nexec %s %q "$@"\n' "${other[*]}" "$P2PDI" >p2pdi.there
chmod +x p2pdi.there

# start_there NAME ARGUMENT...: like start, on the other machine.
start_there() {
    local P2PDI=$work/p2pdi.there
    start "$@"
}

# offering_both NAME NUMBER: like offering, for both machines. Sets $rs to the address that both can use.
offering_both() {
    document "$1.rfcs" "$2"
    start rs rs --listen :0 --state "$work/rs.state" --json
    event rs listening
    rs=10.9.0.1:$(field port)
    start "$1" peer --batch --json --rs "$rs" --share "$1.rfcs" --state "$work/$1.state"
    event "$1" listening
    offer "$1" 1
}
