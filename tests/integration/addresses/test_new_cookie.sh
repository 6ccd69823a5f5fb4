#!/bin/bash
# A colleague that returns to its port with a new cookie is no stranger, although the script's peer list is old.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document b.rfcs 8601
start_rs rs
start_peer b
colleague=$at
offer b 1
say b keepalive status
event b status
start_peer a --manual

for command in 'get 8601' 'rfcquery all' 'rfcquery ID'; do
    say a pquery
    event a peers
    say b status
    event b status
    id=$(field peer)
    say b quit
    ended b 0
    rm -r b.state
    start_peer b --listen "$colleague"
    offer b 1
    say b keepalive status
    event b status
    say a "${command/ID/$id}" status
    event a status
done
has_not a.log '"event":"error"'
say a quit
ended a 0
