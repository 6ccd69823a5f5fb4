#!/bin/bash
# A get outlasts a restart of its holder and a locked file, and all reports follow the queue.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

for n in {8601..8640}; do document b.rfcs "$n"; done
printf '(CREATED ON: 01/02/2020.)\n\n8601 A Title. A. Author. May 2019. (Status: UNKNOWN)\n\n' >b.rfcs/rfc-index.txt
start_rs rs
get() { start "$1" get all --json --rs "$rs" --listen 127.0.0.1:0 --share "$1.rfcs"; }

for way in TERM:143 KILL:137; do
    name=${way%:*}
    echo "the holder restarts after SIG$name"
    start_peer b --up 10k --compress never
    offer b 40
    get "$name"
    event "$name" 'done'
    kill -USR1 "${pid[b]}" # must change nothing
    kill "-$name" "${pid[b]}"
    ended b "${way#*:}"
    if [[ $name == TERM ]]; then
        says "$name.err" ' has left; waiting '
    else
        says "$name.err" 'lost contact with the holder'
    fi
    has "$name.err" "; waiting $((10 * ${P2PDI_TIMEOUT_FACTOR:-1})) s for it to return"
    start_peer b
    offer b 40
    ended "$name" 0
    diff -r -x .p2pdi -x rfc-index.txt b.rfcs "$name.rfcs"
    ended b 0
done

echo 'a locked file holds up neither the other RFCs nor the index'
start_peer b
offer b 40
mkdir locked.rfcs
exec 8>"locked.rfcs/.rfc8601.$(sha256sum <b.rfcs/rfc8601.txt | cut -c -64).part"
flock 8
get locked 8>&-
has_the_rest() { [[ $(find locked.rfcs -name 'rfc*.txt' | wc -l) == 40 ]]; }
eventually has_the_rest
[[ ! -e locked.rfcs/rfc8601.txt ]] || fail 'the lock was ignored'
exec 8>&-
ended locked 0
cmp {b,locked}.rfcs/rfc8601.txt

echo 'a file that another program is still writing is not replaced'
mkdir written.rfcs
cp b.rfcs/rfc8601.txt written.rfcs
exec 8>>written.rfcs/rfc8601.txt
get written 8>&-
has_fetched_others() { [[ $(find written.rfcs -name 'rfc*.txt' | wc -l) == 41 ]]; }
eventually has_fetched_others
echo 'A note.' >&8
exec 8>&-
ended written 0
has written.rfcs/rfc8601.txt 'A note.'

echo 'a paused mirror does not claim to have everything'
start_peer m --mirror
status_says() { expect 0 status status --state "$work/m.state" && grep -qF "$1" status.log; }
eventually status_says 'has everything'
say m pause status
event m status
document b.rfcs 8641
eventually status_says 'still has 1 RFC to download, but is paused'
curl -fsS "http://$at/metrics" >metrics.log
has metrics.log 'mirror_lacking{role="peer"} 1' 'downloads_wanted{role="peer"} 1'
say m resume
eventually status_says 'offer: 41 RFCs'

echo 'a library that goes away gets nothing, and any folder at its path is used'
mv m.rfcs moved
until [[ $line == *'is waiting for its library'* ]]; do event m mirror; done
document b.rfcs 8642
offer b 42
[[ ! -e m.rfcs ]] || fail 'the library was made anew'
mkdir m.rfcs
eventually status_says 'offer: 42 RFCs'
[[ ! -e moved/rfc8642.txt ]] || fail 'the folder that was moved away was filled'
ended m 0

echo 'a script does not wait for its library'
say b 'limit up 10k' status
event b status
get gone
event gone 'done'
mv gone.rfcs elsewhere
ended gone 1
has gone.err 'was deleted or moved'
