#!/bin/bash
# Two computers sleep while the class gathers. One wakes in time and joins again. The other waits for a repeat.
# shellcheck source=tests/integration/helpers/classroom.sh
source "$(dirname "$0")/../helpers/classroom.sh"

with_factor 1 lead --machines 4 --task 1 --up 10k
come 3 4
says guest3.err 'Waiting for the experiment to start'
says guest4.err 'Waiting for the experiment to start'
freeze "${pid[guest3]}" "${pid[guest4]}"
says leader.err 'pc3 (10.9.0.3) has left'
says leader.err 'pc4 (10.9.0.4) has left'

: >leader.err
kill -CONT "${pid[guest3]}"
says leader.err 'pc3 (10.9.0.3) has joined (2 of 4'
has guest3.err 'Trying to rejoin'
say leader ''
says guest3.err downloading

kill -CONT "${pid[guest4]}"
timeout "$patience" grep -q 'If it is repeated, this computer' <&"${out[guest4]}" || fail 'the latecomer is not told why it waits'
kill -INT "${pid[leader]}"
ended leader 130
gone 1 3 4
clean 1 3 4
