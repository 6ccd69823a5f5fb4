#!/bin/bash
# Commands leave out the peers that a server lists as dead. A stand-in sends the list: the real server takes 40 s for it.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"

offering a 8609
python3 "$here/../helpers/listing_server.py" >server.log &
pid[server]=$!
says server.log 127.0.0.1
asked=(--rs "$(<server.log)")
get=(get all --listen 127.0.0.1:0 --share b.rfcs --state "$work/b.state" "${asked[@]}")

# row NUMBER DEAD: number 1 has the address of the real peer.
row() {
    printf '127.0.%d.%d\t%d\t1\t7000\t%d\t1\t2026-01-01T00:00:00Z\tyes\tunknown\t\t%s\n' \
        $(($1 / 256)) $(($1 % 256)) "$1" "${at#*:}" "$2"
}

echo "get all fails if the only holder is dead"
row 1 1 >rows
expect 1 alone "${get[@]}"
has alone.err "skipped 1 dead peer ($at)" 'no live peer offers any RFCs'

echo "with a living one it succeeds, and counts also the dead that its sample lacks"
{ row 1 '' && for number in {2..1101}; do row "$number" 1; done; } >rows
expect 0 quiet "${get[@]}" -q
cmp a.rfcs/rfc8609.txt b.rfcs/rfc8609.txt
has quiet.err 'skipped 1100 dead peers'
expect 0 json "${get[@]}" --json
has json.log '"dead":1100,"ok":true'
has_not json.err 'too many peers'
expect 0 peers peers --json "${asked[@]}"
[[ $(jq -c '[.. | .port? // empty]' peers.log) == "[${at#*:}]" ]] || fail "$(<peers.log)"

echo "what an earlier get has planned is owed while its holder is dead, unless it is cancelled"
first=$at
document c.rfcs 8700 20000
start_peer c --up 4k --compress never
offer c 1
list() { at=$first row 1 '' && row 1 "$1" | sed 's/\t1\t/\t2\t/'; }
list '' >rows
start cut "${get[@]}" --json
event cut start
kill -INT "${pid[cut]}"
ended cut 130
list 1 >rows
expect 1 owed "${get[@]}"
has owed.err '1 RFC is missing (8700) because all known holders are dead'
expect 0 other_library "${get[@]}" --share d.rfcs
expect 0 cancel peer -c 'cancel all' "${get[@]:2}"
has cancel.err '1 download cancelled'
expect 0 cancelled "${get[@]}"
