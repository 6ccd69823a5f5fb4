#!/bin/bash
# While its server is down, a running peer uses the peers that it knows, but only on the network where they were listed.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"

document team.rfcs 8601
document team.rfcs 8602
document stranger.rfcs 8603
start_there rs rs --listen :7000 --state "$work/rs.state" --json
event rs listening
start_there team peer --batch --json --rs 10.9.0.2:7000 --listen :20001 --share team.rfcs --state "$work/team.state"
offer team 2
start a peer --batch --json --rs 10.9.0.2:7000 --share a.rfcs --state "$work/a.state"
say a 'get 8601'
event a 'done'
kill -TERM "${pid[rs]}"
ended rs 143

# The address goes and comes back, and another one comes.
ip address del 10.9.0.1/24 dev v0
say a -pquery status
event a status
ip address add 10.9.0.1/24 dev v0
ip address add 10.7.0.1/24 dev v0
say a 'get 8602'
event a 'done'

ip address del 10.9.0.1/24 dev v0
kill -TERM "${pid[team]}"
ended team 143
start_there stranger peer --batch --json --trace --manual --listen :20001 --share stranger.rfcs --state "$work/stranger.state"
say stranger 'wait rfcs 1 timeout 60' status
event stranger status
ip address add 10.9.0.77/24 dev v0
event a peers
say a -rfcquery quit
ended a 0
say stranger quit
ended stranger 0
has_not stranger.err 10.9.0.77

# A mirror that gets a new address on the same network continues, without waiting for its old connections.
start_there rs rs --listen :7000 --state "$work/second.state" --json
event rs listening
start_there team peer --batch --json --rs 10.9.0.2:7000 --listen :20001 --share team.rfcs --state "$work/team.state"
offer team 2
start m mirror -v --rs 10.9.0.2:7000 --share m.rfcs --state "$work/m.state"
says m.err 'offer: 2 RFCs'
ip address del 10.9.0.77/24 dev v0
ip address add 10.9.0.78/24 dev v0
document team.rfcs 8604
eventually test -e m.rfcs/rfc8604.txt
kill -TERM "${pid[m]}"
ended m 143
has_not m.err '20001: timed out'
