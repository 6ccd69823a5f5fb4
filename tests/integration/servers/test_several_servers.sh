#!/bin/bash
# A peer registers with every server that --rs names, and finds what peers of any of them offer. A server that hangs or is
# gone delays only an all-clear, and is named.
# The peer registers there when it is back, and leaves them all.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# listed COUNT SERVER: waits until that server lists so many peers.
listed() {
    local want=$1 server=$2 end=$((SECONDS + patience))
    while true; do
        expect 0 peers peers --json --rs "$server"
        line=$(<peers.log)
        (($(field count) != want)) || return 0
        ((SECONDS < end)) || fail "$server lists $(field count) peers, not $want"
    done
}

start_rs first
first=$rs
start_rs second
second=$rs
both=$first,$second

document a.rfcs 8601
document b.rfcs 8602
start a peer --json --rs "$both" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state"
start b peer --json --rs "$second" --listen 127.0.0.1:0 --share b.rfcs --state "$work/b.state"
listed 1 "$first"
listed 2 "$second"

# Each peer once, also one that only the second server knows. Ids differ, though both servers gave the same.
with_factor 2 start_peer c --rs "$both"
say c register 'wait peers 2' -pquery 'get all'
event c peers
while [[ $(field count) != 2 ]]; do event c peers; done
[[ $(grep -o '"peer":[0-9]*' <<<"$line" | sort -u | wc -l) == 2 ]] || fail "two peers have one id: $line"
event c complete
[[ $(field files) == 2 ]] || fail "not both documents: $line"
say c leave
event c left
event c left
listed 1 "$first"

# The first one hangs: it accepts connections, and answers nothing.
say c register sync
event c registered
event c registered
document b.rfcs 8604
event c 'done'
freeze "${pid[first]}"
document f.rfcs 8603
start f peer --json --rs "$second" --listen 127.0.0.1:0 --share f.rfcs --state "$work/f.state"
event c 'done'
[[ $(field rfc) == 8603 ]] || fail "another document: $line"
kill -TERM "${pid[f]}"
ended f 143
say c keepalive leave
event c left
with_factor 2 expect 0 get get 8602 --rs "$both" --listen 127.0.0.1:0 --share d.rfcs --state "$work/d.state"
with_factor 2 start e peer --json --rs "$both" --listen 127.0.0.1:0 --share d.rfcs --state "$work/e.state"
event e registered
kill -TERM "${pid[e]}"
ended e 143
with_factor 2 expect 0 ls ls --rs "$both"
has ls.log 8601 8602
has ls.err "no response from the server $first"
listed 2 "$second"
# all_clear STATUS: of the commands that need every server.
all_clear() {
    local options=(-q --json --rs "$both" --share d.rfcs --state "$work/d.state") name
    expect "$1" "all$1" get all --listen 127.0.0.1:0 "${options[@]}"
    expect "$1" "verify$1" verify "${options[@]}"
    for name in "all$1" "verify$1"; do
        has "$name.err" "no response from the server $first"
        has "$name.log" "\"role\":\"server\",\"address\":\"$first\""
    done
}
document d.rfcs 8605
with_factor 1 all_clear 1
has verify1.log '"uncompared":1'

# A get that is done does not wait for its registrations, so the holders hold it up.
start_held_get() {
    freeze "${pid[a]}" "${pid[b]}"
    start "$1" get 8602 --rs "$both" --listen 127.0.0.1:0 --share "$1.rfcs" --state "$work/$1.state"
}
tells_failure_once() {
    has "$1.err" 'registration failed'
    kill -CONT "${pid[a]}" "${pid[b]}"
    ended "$1" 0
    [[ $(grep -c 'registration failed' "$1.err") == 1 ]] || fail "the failure is not told once: $(<"$1.err")"
}

# It dies while a get has gone on without it. Later another one takes its place, which has no records.
with_factor 2 start_held_get during
has during.err 'are active'
kill -KILL "${pid[first]}"
ended first 137
tells_failure_once during
all_clear 0
start_held_get after
tells_failure_once after
start first rs --listen "$first" --state "$work/new.state" --json
event first listening
listed 1 "$first"

kill -TERM "${pid[a]}"
ended a 143
[[ $(grep -c '"event":"left"' a.log) == 2 ]] || fail "the peer did not leave both servers"
listed 0 "$first"
listed 1 "$second"
