#!/bin/bash
# Only a peer behind a firewall has the document. The firewall drops every attempt to connect without a word. A get says
# so, and brings what others have.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"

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

with_factor 2 expect 1 get get 8601 8602 --json --rs "$rs" --share got --state "$work/got.state"
[[ -e got/rfc8601.txt ]] || fail "the other document did not come"
grep '"failed"' get.log | grep -qF 10.9.0.2:20001 || fail "the holder that does not answer is not named"

# Without a remembered list, a get cannot take a late server for one that is down.
forget_peers() { rm -rf got.state/peers; }
[[ -d got.state/peers ]] || fail "the list is remembered elsewhere"
get_all() {
    forget_peers
    with_factor 2 timeout "$patience" "$P2PDI" get all --rs "$rs" --share got --state "$work/got.state" 2>all.err </dev/null
}
fails_with() { ! get_all && grep -qF "$1" all.err; }
echo 'get all says what only that peer has'
eventually fails_with 'no other peer has RFC 8602'
has all.err 10.9.0.2:20001 'p2pdi doctor` on that machine'

echo 'it succeeds once another peer offers that'
cp walled.rfcs/rfc8602.txt here.rfcs
eventually get_all
has all.err 10.9.0.2:20001 'nothing is missing'
has_not all.err 'looks truncated'
forget_peers
with_factor 2 expect 4 range get 8700-8710 --rs "$rs" --share got --state "$work/got.state"

echo 'it warns of a text that looks cut'
document walled.rfcs 8603
eventually fails_with 'no other peer has RFC 8603'
head -c 1500 walled.rfcs/rfc8603.txt >here.rfcs/rfc8603.txt
touch -d 2020-01-01 here.rfcs/rfc8603.txt # without leases a new, cut file waits
eventually get_all
has all.err 'local copy of RFC 8603 looks truncated'
get_all
has_not all.err 'looks truncated' # it was here before, and a holder has the same

echo 'a newer index counts as more'
printf '(CREATED ON: 01/02/2020.)\n\n8601 A Title. A. Author. May 2019. (Status: UNKNOWN)\n\n' >walled.rfcs/rfc-index.txt
eventually fails_with 'a newer rfc-index.txt'

echo 'a library with more gaps than ranges can name is told exactly'
for n in {10000..11000..2}; do document walled.rfcs "$n" 5; done
eventually fails_with 'no other peer has RFCs 10000, 10002, 10004'
echo 'beyond the bitmap no number is left out'
document walled.rfcs 90000 5
lacks_far_rfc() {
    forget_peers
    ! with_factor 2 "$P2PDI" get 80000-99000 --rs "$rs" --share got --state "$work/got.state" 2>far.err &&
        grep -qF 'no other peer has RFC 90000' far.err
}
eventually lacks_far_rfc
