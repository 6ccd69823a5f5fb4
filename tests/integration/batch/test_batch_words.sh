#!/bin/bash
# Batch words do what `p2pdi help batch` says, and `status` has the true figures.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs --workers 7
for n in 8601 8602 8603; do document h.rfcs $n; done
start_peer h --search=no --trace --verbose
offer h 3
a=(peer --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state" --search=no)
metric() { curl -s "http://$rs/metrics" | sed -n "s/^p2pdi_$1{.*} //p"; }
[[ $(metric workers) == 7 ]] || fail "the server has $(metric workers) workers"

expect 0 status "${a[@]}" --workers 3 --downloads 5 -c 'rfcquery; get 8602; limit up 30k; limit down 70k; pause; status; transfers'
has status.log 'peers: 1' 'RFCs: 3 known, 1 here' 'wanted: 0' 'of 3 busy' 'of 5 busy, paused'
for row in '^up: .*limit 30' '^down: .*limit 70' "^ *8602 +$at .* done$"; do
    grep -qE "$row" status.log || fail "no line like '$row'"
done

before=$(metric keepalive_total)
expect 0 renews "${a[@]}" -c 'register; keepalive; keepalive; keepalive'
(($(metric keepalive_total) >= before + 3)) || fail 'keepalive does not reach the server'

before=${EPOCHREALTIME/./}
expect 0 sleeps "${a[@]}" -c 'sleep 2'
((${EPOCHREALTIME/./} - before >= 2000000)) || fail 'sleep ends early'

: | "$P2PDI" "${a[@]}" -c 'register; leave; hold; status' >left.log 2>left.err
has left.log 'registered: no'

# rfcquery asks each time, also while a long poll follows that peer's index.
asked() { awk '/GET RFC-Index/ { is = 1 } /Wait:/ { is = 0 } !NF { n += is; is = 0 } END { print n + 0 }' h.err; }
polls() { grep -c 'Wait:' h.err || :; }
exceeds() { (($($1) > $2)); }
start_peer b --search=no
say b sync 'wait rfcs 3' status
event b status
for _ in 1 2; do
    eventually exceeds polls "$(polls)"
    before=$(asked)
    say b rfcquery status
    event b status
    eventually exceeds asked "$before"
done

say b 'sync off' status
event b status
document h.rfcs 8604
offer h 4
say b rfcquery '-wait rfcs 4 timeout 1' status
event b status
[[ ! -e b.rfcs/rfc8604.txt ]] || fail 'sync goes on after sync off'
