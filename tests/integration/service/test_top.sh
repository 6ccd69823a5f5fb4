#!/bin/bash
# `p2pdi top` finds what runs without a terminal, lists it, and explains why it cannot show it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# Runs something in the background without the ends of the pipes to other programs.
alone() {
    local fd
    for fd in "${in[@]}" "${out[@]}"; do exec {fd}>&-; done
    exec "$@"
}

# A name that is too long for a local socket; the program has its state there all the same.
long=$work/$(printf 'a%.0s' {1..100})/state
start_rs rs --state "$long"
start_peer one --state "$long"
expect 0 list top --state "$long"
has list.log 'directory' "${rs#*:} " "${at#*:} " 'server ' 'peer ' "$work/one.rfcs"
expect 0 json top --state "$long" --json
has json.log '"event":"service"' '"kind":"rs"' '"kind":"peer"' "\"port\":${at#*:},"
[[ $(stat -c %a "$long/rs/top") == 600 ]] || fail "others may connect to the socket"

# One that asks for everything and reads nothing holds up neither others nor the peer.
mkdir many.rfcs
awk 'BEGIN {
    for (i = 1; i <= 3000; i++) {
        file = "many.rfcs/rfc" 10000 + i ".txt"
        printf "Request for Comments: %d\n\n          The Long Title of Test Document %d\n", 10000 + i, i >file
        close(file)
    }
}'
start_peer many --state "$work/many"
offer many 3000
alone python3 - many/peer-* <<'PYTHON' &
import os, socket, sys, time
work = os.getcwd()
os.chdir(sys.argv[1])  # the whole name may be too long
s = socket.socket(socket.AF_UNIX)
s.connect("top")
s.sendall(bytes(24))  # struct viewer_message: VIEWER_WATCH
s.recv(1)
open(work + "/asked", "w").close()
time.sleep(600)
PYTHON
pid[silent]=$!
for ((i = 0; i < patience * 20; i++)); do
    [[ -e asked ]] && break
    sleep 0.05
done
[[ -e asked ]] || fail "the peer does not answer"
expect 0 beside top --state "$work/many" --json
has beside.log "\"port\":${at#*:},"
expect 0 served get 10001-10100 --rs "$rs" --share got.rfcs --state got
ended many 0
kill "${pid[silent]}"
unset 'pid[silent]'

# Without a terminal there is no dashboard, but a reason.
expect 2 port top --state "$long" "${rs#*:}"
has port.err 'standard input or output is not a terminal'
close_input one
ended one 0
[[ ! -e $(echo "$long"/peer-*/top) ]] || fail "the socket is left over"
expect 6 none top --state "$work/nothing"
has none.err 'cannot find a server or background peer' '--state'
expect 2 word top 127.0.0.1:70000
has word.err 'not a valid address'

# A program of another version says something else.
mkdir -p other/rs
alone python3 - <<'PYTHON' &
import socket
s = socket.socket(socket.AF_UNIX)
s.bind("other/rs/top")
s.listen()
open("listens", "w").close()
c, _ = s.accept()
c.sendall(b"p2pdi-top 99.9 who knows what\n\x00\x01\x02")
c.recv(1)
PYTHON
pid[other]=$!
for ((i = 0; i < patience * 20; i++)); do
    [[ -e listens ]] && break
    sleep 0.05
done
expect 6 other top --state other
has other.err 'is running p2pdi 99.9' 'the versions must match' 'restart the process'
