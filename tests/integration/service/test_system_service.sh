#!/bin/bash
# `status` and `doctor` notice the system's peer by its socket, and advise no second library.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

export P2PDI_SYSTEM_ROOT=$work/system
service=$P2PDI_SYSTEM_ROOT/var/lib/p2pdi-peer
advice='sudo p2pdi status --state /var/lib/p2pdi-peer'
mkdir -p system/proc/net
start_rs rs

# ask_beside DIRECTORY: runs both commands while the system lists a socket in that directory.
ask_beside() {
    echo "0000000000000000: 00000002 00000000 00010000 0001 01 4711 $1/top" >system/proc/net/unix
    expect 0 status status
    expect 0 doctor doctor --rs "$rs" --listen 127.0.0.1:0
}

echo 'other daemons are not that service'
for directory in /var/lib/p2pdi-rs/rs /var/lib/p2pdi-peer2/peer-1 /home/a/var/lib/p2pdi-peer/peer-1; do
    ask_beside $directory
    for log in status.log doctor.log; do
        has $log 'p2pdi update'
        has_not $log "$advice"
    done
done

echo "a user who cannot see the service's files learns of it"
for directory in /var/lib/{,private/}p2pdi-peer/peer-1; do
    ask_beside "$directory"
    for log in status.log doctor.log; do
        has $log "$advice" /var/lib/p2pdi-peer/rfcs
        has_not $log 'p2pdi update' 'nothing to serve'
    done
done

echo "also beside the user's own peer"
start_peer own
expect 0 status status --state own.state --json
has status.log '"service_state":"/var/lib/p2pdi-peer"' '"peer":{'

echo "the advised command says how the service's library gets RFCs"
mkdir -p "$service/rfcs"
start service peer --batch --json --rs "$rs" --listen 127.0.0.1:0 --share "$service/rfcs" --state "$service"
event service listening
expect 0 status status --state "$service"
has status.log 'sudo p2pdi update --share /var/lib/p2pdi-peer/rfcs'
has_not status.log "$advice"
