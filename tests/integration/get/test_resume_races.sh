#!/bin/bash
# A resumed queue repairs a cut copy, also if an index or the scan of the library is slow.
# shellcheck source=tests/integration/helpers/student.sh
source "$(dirname "$0")/../helpers/student.sh"

# dashboard NAME: runs until the test ends, and its tmux ends with it.
dashboard() {
    tmux -f /dev/null -S "$1" new -d "$P2PDI" peer "${asked[@]}"
    daemons+=("$(tmux -S "$1" display -p '#{pane_pid}')")
}

# repairs NAME: a dashboard resumes a queue with RFC 8001, and has a cut copy of RFC 8002.
repairs() {
    local state
    mkdir got
    head -c 1500 docs/rfc8002.txt >got/rfc8002.txt
    touch -d yesterday got/* # with SYSTEM=posix, a new file that breaks off counts as still being written
    expect 0 a peer -c register "${asked[@]}"
    state=(a.state/peer-*)
    printf 'p2pdi queue 1\n\n8001\n\0' >"${state[0]}/queue"
    dashboard "$1"
    eventually test ! -e "${state[0]}/queue"
    cmp docs/rfc8001.txt got/rfc8001.txt
    cmp docs/rfc8002.txt got/rfc8002.txt
    kill "${daemons[-1]}"
    eventually has_ended "$1"
    unset 'daemons[-1]'
}
has_ended() { ! tmux -S "$1" has-session 2>/dev/null; }

first_byte=() # lets the student answer questions about single RFCs
for n in 8001 8002; do
    first_byte+=("200 OK\r\nIgnored: Range(.*?\r\n\r\n.).*Number $n.*" "206 Part\r\nContent-Range: bytes 0-0/$(wc -c <docs/rfc$n.txt)\1")
done

echo "the RFCs of the queue come before the holder's first index"
# The holder tells at once that it has RFC 8001, sends it after a second, and its index after two.
student "${first_byte[@]:0:2}" 'OK(?=\r\nSHA-256.*8001\n)' Late 'OK(?=.*RFC\tTitle)' 'Late Late'
repairs slow

echo 'the holder has answered about the queue, but its index does not come'
student "${first_byte[@]}" '200 OK.*RFC\tTitle.*' '503 Busy\r\nContent-Length: 0\r\n\r\n'
repairs busy

echo 'the user asks for a range during the scan'
mkdir large
for n in {1..3000} 8002; do echo text >"large/rfc$n.txt"; done
touch -d yesterday large/*
asked=(--rs "$at" --listen 127.0.0.1:0 --share large --state "$work/b.state")
dashboard second
tmux -S second send P ':get 1-8002' Enter
keeps_all_copies() { grep -qsa '^compare 1-3000,8002$' b.state/peer-*/queue; }
eventually keeps_all_copies
