#!/bin/bash
# The server lists a colleague at a port where another team's peer responds. Nothing comes from that stranger, unless
# the user types its address, and no search terms go to it. A tunnel still leads to the colleague.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../helpers/lib_web.sh"

# get_into DIRECTORY CODE FILES ARGUMENT...
get_into() {
    expect "$2" "$1" "${@:4}" --rs "$rs" --share "$1" --state "$work/$1.state"
    [[ $(cd "$1" && echo rfc*.txt) == "$3" ]] || fail "${*:4} leaves the files $(ls "$1")"
}
has_tag() { get "$rs/peers.tsv" >/dev/null && grep -q $'^10.9.0.2\t.*\t[0-9][0-9]*$' page; }
has_tunnel() { has_tag && grep -q $'\t[0-9]* [0-9]*\t[0-9]*$' page; }
# start_colleague ARGUMENT...
start_colleague() {
    start_there colleague peer --batch --json --rs "$rs" --listen :20002 --announce 20001 --share colleague.rfcs \
        --state "$work/colleague.state" "$@"
    offer colleague 1
}

offering_both own 10
document colleague.rfcs 20
for number in 30 31; do document stranger.rfcs $number; done
start_there stranger peer --batch --json --trace --rs 127.0.0.1:1 --listen :20001 --share stranger.rfcs \
    --state "$work/stranger.state"
say stranger 'wait rfcs 2 timeout 60' status
event stranger status
start_colleague
id=$(field peer)
eventually has_tag

get_into all 1 rfc10.txt get all
has all.err '10.9.0.2:20001 (another peer has its address)'
get_into by_id 1 '' get all --from "$id"
get_into queried 1 rfc10.txt peer -c "pquery; -rfcquery $id; get all"
get_into by_address 0 'rfc30.txt rfc31.txt' peer -c 'pquery; get all from 10.9.0.2:20001'

expect 0 search search document secret --rs "$rs" --share all --state "$work/all.state"
has_not search.log 30
has search.err '10.9.0.2:20001 (another peer has its address)'
has_not search.err 'in time'
expect 4 read read 20 --rs "$rs" --share all --state "$work/all.state"
has read.err 'another peer has its address'
[[ $(get "$rs/library" -w '%{redirect_url}') != *:20001/ ]] || fail 'the server sends a visitor to the stranger'
"$P2PDI" doctor --rs "$rs" --share all --state "$work/all.state" >doctor.log 2>&1 </dev/null || true
has doctor.log 'another peer has its address'

say colleague quit
ended colleague 0
start_colleague --tunnel
eventually has_tunnel
get_into tunnelled 0 'rfc10.txt rfc20.txt' get all
get_into manual 0 rfc20.txt peer -c "pquery; rfcquery $id; get 20 from $id"
indexed 10.9.0.2:20002
expect 0 read read 20 --rs "$rs" --share all --state "$work/all.state"
expect 0 search search document secret --rs "$rs" --share all --state "$work/all.state"

ended stranger 0
has_not stranger.err secret
