#!/bin/bash
# A refusal names the program in the way, and advises only what would work. It never names a wrong id.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

program=$P2PDI
second_rs() { expect 6 second rs --listen 127.0.0.1:0 --state rs.state; }
second_peer() { expect 6 second peer --rs "$rs" --share a.rfcs --state a.state -c status; }

echo 'a server that runs, and one that is suspended'
start_rs rs
id=${pid[rs]}
eventually test -S rs.state/rs/top
second_rs
has second.err "(process $id" 'p2pdi top' "kill $id to stop"
has_not second.err suspended
freeze "$id"
second_rs
has second.err ', suspended)' "kill $id && kill -CONT $id"
has_not second.err 'p2pdi top'
kill -CONT "$id"

echo 'status shows the id'
start_peer a
expect 0 status status --state a.state
has status.log "process  ${pid[a]}"
expect 0 status status --state a.state --json
has status.log "\"pid\":${pid[a]},"

if unshare -rpf true; then
    echo 'in a container, a process outside has no id'
    P2PDI=unshare expect 6 second -rpf "$program" peer --rs "$rs" --share a.rfcs --state a.state -c status
    has_not second.err '(process' 'kill '
fi

echo 'an older version, which only takes the lock, does not get the id of a killed peer'
kill -KILL "${pid[a]}"
ended a 137
exec {lock}<a.state/peer-*/lock
flock "$lock"
second_peer
has_not second.err '(process' 'kill '
exec {lock}<&-

echo 'a job in the background of a terminal'
as_job='import fcntl, os, signal, subprocess, sys, termios
signal.signal(signal.SIGHUP, signal.SIG_IGN)
os.setsid()
terminal = os.openpty()[1]
fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
print(os.ttyname(terminal)[len("/dev/"):], flush=True)
sys.exit(subprocess.call(sys.argv[1:], preexec_fn=os.setpgrp))'
P2PDI=python3 start job -c "$as_job" \
    "$program" peer --batch --json --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state a.state
read -r -t "$patience" -u "${out[job]}" terminal
event job listening
second_peer
has second.err " on $terminal)" "fg in terminal $terminal;"
ended job 0
