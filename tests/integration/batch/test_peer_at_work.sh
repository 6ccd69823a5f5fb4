#!/bin/bash
# What a peer tells of its work without a screen: `status`, and a trace that only counts automatic polls.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs
a=(peer --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state" --search=no)

expect 0 status "${a[@]}" --json --workers 3 --downloads 7 --up 1m -c 'pause; limit down 20k; status'
has status.log '"workers":3,' '"downloaders":7,' '"paused":true' '"down_limit":20000,' '"up_limit":1000000'

# Only a whole list has the TTLs that others have renewed.
expect 0 pquery "${a[@]}" --trace --verbose -c 'pquery; pquery'
has pquery.err PQUERY
has_not pquery.err Since:

# A peer that waits for another one polls the server.
start_peer quiet --trace
start_peer verbose --trace --verbose
for name in quiet verbose; do
    say "$name" 'pquery'
    event "$name" peers
done
start_peer other
say other register
event other registered
for name in quiet verbose; do
    say "$name" 'wait peers 1; register'
    says "$name.err" REGISTER
done
has verbose.err Since: Delta:
has quiet.err 'automatic polls: '
has_not_yet quiet.err REGISTER Since: Delta:
