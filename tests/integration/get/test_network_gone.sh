#!/bin/bash
# The network is gone when a get begins, so neither the server nor the holder answers. The get says so, waits, and
# brings the document once the network is back.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"

start_there rs rs --listen :0 --state "$work/rs.state" --json
event rs listening
rs=10.9.0.2:$(field port)
document there.rfcs 8601
start_there there peer --batch --json --rs "$rs" --share there.rfcs --state "$work/there.state"
event there listening
offer there 1

"${other[@]}" ip link set v1 down
mkdir got
with_factor 1 "$P2PDI" get 8601 --rs "$rs" --share got --state "$work/got.state" 2>get.err &
pid[get]=$!
says get.err 'is not responding'
sleep 11 # longer than a single question may take
"${other[@]}" ip link set v1 up
wait "${pid[get]}" || fail "get ended with $?: $(<get.err)"
unset 'pid[get]'
cmp there.rfcs/rfc8601.txt got/rfc8601.txt
has_not get.err 'failed' 'cannot join' 'cannot leave'

# The network comes back between REGISTER and PQUERY: only the first connection fails.
"${other[@]}" nft 'table inet gap { chain arriving { type filter hook input priority 0;
    tcp flags syn numgen inc mod 1000 0 reject with icmpx type host-unreachable; }; }'
expect 0 between peer --json -c 'get 8601' --rs "$rs" --share between --state "$work/between.state"
has between.log '"event":"registered"'
has_not between.err 'registration failed'

# A few documents of a range do not wait for the index either.
expect 0 ls ls 8600-8602 --rs "$rs"
has ls.log 8601
