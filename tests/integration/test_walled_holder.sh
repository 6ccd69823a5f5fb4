#!/bin/bash
# Only a peer behind a firewall has the document. The firewall drops every attempt to connect without a word. A get says
# so soon, and brings what others have.
# shellcheck source=tests/integration/cable.sh
source "$(dirname "$0")/cable.sh"

"${other[@]}" ip rule add pref 10 table local
"${other[@]}" ip rule del pref 0
"${other[@]}" ip rule add pref 5 iif v1 ipproto tcp dport 20001 blackhole ||
    { echo "no rules for ports here"; exit 77; }
offering_both here 8601
document walled.rfcs 8602
start_there walled peer --batch --json --rs "$rs" --listen :20001 --share walled.rfcs --state "$work/walled.state"
event walled listening
offer walled 1
[[ $(field reachable) == no ]] || fail "there is no firewall: $line"

expect 1 get get 8601 8602 --json --rs "$rs" --share got --state "$work/got.state"
[[ -e got/rfc8601.txt ]] || fail "the other document did not come"
line=$(grep '"complete"' get.log)
in_time "$(field us)" 8000000 'the get'
grep '"failed"' get.log | grep -qF 10.9.0.2:20001 || fail "the holder that does not answer is not named"
