#!/bin/bash
# Once a program of a test has ended, its port refuses connections, and goes only to a program that names it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../integration/helpers/lib.sh"

# The kernel gives a listener only a port that a socket without SO_REUSEADDR could have, too.
is_free() { python3 -c 'import socket, sys; socket.socket().bind(("127.0.0.1", int(sys.argv[1])))' "$1" 2>bind.log; }

start_rs rs
kill -KILL "${pid[rs]}"
ended rs 137
! is_free "${rs##*:}" || fail 'a new listener could get the port'
has bind.log 'Address already in use'
expect 3 peers peers --rs "$rs"
has peers.err 'connection refused'
start rs rs --listen "$rs" --state "$work/rs.state" --json
event rs listening
