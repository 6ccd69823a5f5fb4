#!/bin/bash
# By default all slow holders send at once. The batch words pause, resume and limit.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs
for i in {10..25}; do
    document "h$i.rfcs" "86$i"
    seq 50000 >>"h$i.rfcs/rfc86$i.txt" # minutes at this rate
    start_peer "h$i" --up 2k --search=no
    offer "h$i" 1
done
start_peer a --search=no
say a 'get all'
for i in {10..25}; do event a start; done
for i in {10..25}; do say "h$i" 'limit up off'; done
event a complete
[[ $(field files) == 16 ]] || fail "not all came: $line"

b=(peer --rs "$rs" --listen 127.0.0.1:0 --share b.rfcs --state "$work/b.state" --search=no)
expect 1 paused "${b[@]}" -c 'pause; get 8610'
grep -q resume paused.err || fail "the get does not name resume"
[[ ! -e b.rfcs/rfc8610.txt ]] || fail "it came during the pause"
expect 0 resumed "${b[@]}" --down 1k -c 'pause; limit down 80 Mbit; resume; get 8610'
cmp b.rfcs/rfc8610.txt h10.rfcs/rfc8610.txt
for wrong in limit 'limit up' 'limit 2m' 'limit down 5' 'limit up fast' 'pause 8610'; do
    expect 2 wrong "${b[@]}" -c "$wrong"
done
