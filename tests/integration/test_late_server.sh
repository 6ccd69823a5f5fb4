#!/bin/bash
# `get all` gives up on one of its servers, which recovers during the download. Its peers were never asked.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"
offering ben 8602
late=$rs
start_rs prompt
for n in {1..100}; do document anna.rfcs "$n"; done
start_peer anna --up 20k --compress never
offer anna 100

freeze "${pid[rs]}"
with_factor 1 start get get all --json --rs "$late,$rs" --listen 127.0.0.1:0 --share got --state "$work/get.state"
for _ in {1..35}; do event get 'done'; done
kill -CONT "${pid[rs]}"
for _ in {1..10}; do event get 'done'; done
say anna 'limit up off'
event get complete
if [[ -e got/rfc8602.txt ]]; then # the search has lasted that long
    ended get 0
else
    ended get 1
    has get.log 'other peers may have more' "\"role\":\"server\",\"address\":\"$late\""
fi
