#!/bin/bash
# A peer behind a NAT router downloads from one outside. It hinders nobody who does not need it.
# When the router forwards its port, others download from it, and it learns that.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"

host home nat
server rs
document hub.rfcs 8601
holder hub

document in.rfcs 8602
on home start in peer --batch --json --rs "$rs" --listen :20001 --share in.rfcs --state "$work/in.state"
event in listening
offer in 1
[[ $(field reachable) == no ]] || fail "the router lets others in: $line"
says in.err 'or NAT router'
say in 'get 8601'
event in complete
[[ $(field files) == 1 ]] || fail "it cannot download: $line"

with_factor 2 expect 0 get get 8601 --json --rs "$rs" --share got --state "$work/got.state"

forward home 20001 20001
expect 0 get get 8602 --rs "$rs" --share got --state "$work/got.state"
end=$((SECONDS + patience))
until grep -q '"reachable":"yes"' status.log 2>/dev/null; do
    ((SECONDS < end)) || fail 'the server does not reach the peer'
    say in keepalive status
    event in status
    printf '%s\n' "$line" >status.log
done
