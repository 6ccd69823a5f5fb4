#!/bin/bash
# One holder has many documents and a slow line, so that its index takes long. A get of a range that another holder has
# does not wait for that index, even if some numbers of the range are nowhere.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs
mkdir slow.rfcs
for i in {1..6000}; do echo "$i" >"slow.rfcs/rfc$i.txt"; done
for i in {8601..8630}; do document quick.rfcs "$i" 2000; done
start_peer quick --up 1m --compress never
offer quick 30
start_peer slow --up 5k
offer slow 6000

expect 0 get get 8601-8640 --json --rs "$rs" --listen 127.0.0.1:0 --share got.rfcs --state "$work/got.state"
diff -r quick.rfcs got.rfcs
# No compression makes the digests in that index shorter.
sent=$(curl -fsS --noproxy '*' "http://$at/metrics" | sed -n 's/^p2pdi_bytes_sent_total{.*} //p')
((sent < 6000 * 32)) || fail "the get waited for the long index: $sent bytes were sent"

# Only the short index takes the place of the requests for single documents.
expect 0 traced get 8601-8616 --trace --rs "$rs" --listen 127.0.0.1:0 --share traced --state "$work/traced.state"
grep -q '^ *8630\\tThe Test Document' traced.err || fail "the short index did not come"
has traced.err 'P2P-DI/1.0 416 '
has_not traced.err 'Content-Range: bytes 0-0/'

# The short index says nothing about the other holder.
mkdir twice.rfcs
expect 0 twice peer -c 'get 8601-8616; get 101-102' --rs "$rs" --listen 127.0.0.1:0 --share twice.rfcs \
    --state "$work/twice.state"
cmp slow.rfcs/rfc102.txt twice.rfcs/rfc102.txt

# Once all documents of a range are here, a get does not ask the server again because another holder is silent.
# It asks twice at its start: before its peer starts, and with that peer. A server that seems far is asked once.
freeze "${pid[slow]}"
with_factor 3 expect 0 few get 8601-8602 --trace --rs "$rs" --listen 127.0.0.1:0 --share few --state "$work/few.state"
kill -CONT "${pid[slow]}"
(($(grep -c ' PQUERY ' few.err) <= 2)) || fail "it looked for other peers although it had everything"
