#!/bin/bash
# A script that waits for peers without `register` says so, and stays unregistered.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs
start_peer member
say member register 'wait peers 2'
event member registered
start_peer watcher
say watcher 'wait peers 3' status
says watcher.err 'not registered, so other peers cannot find it'
for name in second third; do
    start_peer "$name"
    say "$name" register
    event "$name" registered
done
ended watcher 0
ended member 0
(($(grep -c 'not registered' watcher.err) == 1)) || fail 'the watcher is told more than once'
has_not watcher.log '"event":"registered"'
has_not member.err 'not registered'
