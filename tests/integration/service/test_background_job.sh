#!/bin/bash
# A server or peer that a shell started in the background of its terminal serves. The terminal does not stop it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

if ! script -qec true /dev/null </dev/null >/dev/null 2>&1; then
    echo "there is no pseudo-terminal"
    exit 77
fi

mkfifo keys
TERM=xterm script -qec 'bash --norc --noprofile -i' /dev/null <keys >screen.log &
pid[shell]=$!
exec 9>keys
type_line() { printf '%s\n' "$*" >&9; }

type_line stty tostop
type_line "'$P2PDI' rs --listen 127.0.0.1:0 --state '$work/rs' 2>rs.err &"
says rs.err 'listening '
rs=$(sed -n 's/^listening //p' rs.err)
expect 0 peers peers --rs "$rs"

to_rs="--rs $rs --listen 127.0.0.1:0 --state '$work/peers'"
type_line "'$P2PDI' peer $to_rs --share a.rfcs 2>a.err &"
says a.err registered
type_line "'$P2PDI' peer $to_rs --share b.rfcs -c 'register; hold' 2>b.err &"
says b.err registered
type_line "{ '$P2PDI' peer $to_rs --share c.rfcs --batch 2>c.err; echo \"over: \$?\" >>c.err; } &"
says c.err 'over: 0' # there is nothing to read
# Ctrl+Z and bg: what is typed afterwards is for the shell.
type_line "'$P2PDI' peer $to_rs --share d.rfcs -c 'register; hold' 2>d.err"
says d.err registered
printf '\032' >&9
says screen.log Stopped
type_line bg
type_line 'echo typed >typed.log'
says typed.log typed
type_line 'jobs >jobs.log; echo >>jobs.log'
says jobs.log d.rfcs
has_not jobs.log Stopped
expect 0 peers peers --rs "$rs"
(($(wc -l <peers.log) == 4)) || fail "not three peers: $(<peers.log)"

type_line 'kill %1 %2 %3 %4 %5; wait; exit'
exec 9>&-
wait "${pid[shell]}" || true
unset 'pid[shell]'
