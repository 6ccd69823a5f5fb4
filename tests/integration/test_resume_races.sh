#!/bin/bash
# A resumed queue repairs a cut copy, also if an index or the scan of the library is slow.
# shellcheck source=tests/integration/student.sh
source "$(dirname "$0")/student.sh"

# dashboard NAME: runs until the test ends, and its tmux ends with it.
dashboard() {
    tmux -f /dev/null -S "$1" new -d "$P2PDI" peer "${asked[@]}"
    daemons+=("$(tmux -S "$1" display -p '#{pane_pid}')")
}

echo "the RFCs of the queue come before the holder's first index"
# The holder tells at once that it has RFC 8001, sends it after a second, and its index after two.
student '200 OK\r\nIgnored: Range(.*?\r\n\r\n.).*8001.*' "206 Part\r\nContent-Range: bytes 0-0/$(wc -c <docs/rfc8001.txt)\1" \
    'OK(?=\r\nSHA-256.*8001\n)' Late 'OK(?=.*RFC\tTitle)' 'Late Late'
mkdir got
head -c 1500 docs/rfc8002.txt >got/rfc8002.txt
touch -d yesterday got/* # with SYSTEM=posix, a new file that breaks off counts as still being written
expect 0 a peer -c register "${asked[@]}"
state=(a.state/peer-*)
printf 'p2pdi queue 1\n\n8001\n\0' >"${state[0]}/queue"
dashboard first
eventually test ! -e "${state[0]}/queue"
cmp docs/rfc8001.txt got/rfc8001.txt
cmp docs/rfc8002.txt got/rfc8002.txt

echo 'the user asks for a range during the scan'
mkdir large
for n in {1..3000} 8002; do echo text >"large/rfc$n.txt"; done
touch -d yesterday large/*
asked=(--rs "$at" --listen 127.0.0.1:0 --share large --state "$work/b.state")
dashboard second
tmux -S second send P ':get 1-8002' Enter
keeps_all_copies() { grep -qsa '^compare 1-3000,8002$' b.state/peer-*/queue; }
eventually keeps_all_copies
