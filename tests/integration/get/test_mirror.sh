#!/bin/bash
# `p2pdi mirror`: it waits for its server, outlives its input, gets what is new, and keeps its port. Other commands work
# beside it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# The server's address is known, but nobody listens there yet.
start_rs rs
kill -TERM "${pid[rs]}"
ended rs 143
own=(--rs "$rs" --share m.rfcs --state "$work/m.state")
start m mirror --json --listen 127.0.0.1 "${own[@]}"
close_input m
event m listening
port=$(field port)
event m error
start_peer script
say script sync
event script error

start rs rs --listen "$rs" --state "$work/rs.state" --json
event rs listening
for number in 8609 90001; do document b.rfcs $number; done
start_peer b
offer b 2
event m 'done'
document b.rfcs 8610
event m 'done'
cmp b.rfcs/rfc8609.txt m.rfcs/rfc8609.txt
cmp b.rfcs/rfc8610.txt m.rfcs/rfc8610.txt

# Nothing changes, so nothing is written, although a peer renews. The server would write that within a second.
files() { find rs.state m.state m.rfcs -printf '%p %T@\n'; }
for ((tries = 1; ; tries++)); do
    before=$(files)
    say b keepalive pquery
    event b peers
    sleep 1.5
    [[ $(files) != "$before" ]] || break
    ((tries < 15)) || fail "the server or the mirror does not rest"
done

# The batch word takes the samples, too. `hold` says why it ends.
say script 'wait rfcs 3 timeout 60' hold
ended script 0
has script.err 'standard input'
[[ ! -e m.rfcs/rfc90001.txt ]] || fail "the mirror took a sample"

# `get` works beside it, also if it is told the same port, and does not register as a second holder.
expect 0 get get 90001 --json --listen "127.0.0.1:$port" "${own[@]}"
cmp b.rfcs/rfc90001.txt m.rfcs/rfc90001.txt
has_not get.log '"registered"'
P2PDI_LISTEN=127.0.0.1:$port expect 0 other get 8609 --rs "$rs" --share other.rfcs --state "$work/other.state"
for command in peer mirror sync; do expect 6 second $command "${own[@]}"; done

# A line of configuration makes a peer a mirror. It has the same port as before.
kill -TERM "${pid[m]}"
ended m 143
rm m.rfcs/rfc8609.txt
mkdir -p config/p2pdi
echo 'mirror = yes' >config/p2pdi/config
XDG_CONFIG_HOME=$work/config start m peer --json --listen 127.0.0.1 "${own[@]}"
event m listening
[[ $(field port) == "$port" ]] || fail "the port was $port, and is $(field port)"
event m 'done'
kill -TERM "${pid[m]}"
ended m 143

# If that port is taken, it takes another one.
start_peer squatter --listen "127.0.0.1:$port"
start m mirror --json --listen 127.0.0.1 "${own[@]}"
event m listening
[[ $(field port) != "$port" ]] || fail "two programs have port $port"
