#!/bin/bash
# Among 1,024 peers, a get with 1,024 descriptors finds the only holder at the end of the list. Among more, it warns.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"

most=$(ulimit -Hn)
if [[ $most != unlimited ]] && ((most < 2048)); then
    echo "the stand-ins need 2,048 descriptors"
    exit 77
fi
offering a 8609
python3 "$here/../helpers/listing_server.py" >server.log &
pid[server]=$!
python3 "$here/../helpers/empty_peers.py" 1023 >ports.log &
pid[crowd]=$!
says server.log 127.0.0.1
says ports.log ready
own=(--rs "$(<server.log)" --listen 127.0.0.1:0 --share b.rfcs --state "$work/b.state")
# list PORT...: the server lists these peers, with ids from 1001 on.
list() {
    printf '%s\n' "$@" |
        awk '{ printf "127.0.0.1\t%d\t1\t7000\t%d\t1\t2026-01-01T00:00:00Z\tyes\tunknown\t\t\n", 1000 + NR, $1 }' >rows
}
mapfile -t ports < <(grep -v ready ports.log)
ulimit -n 1024

list "${ports[@]}" "${at#*:}"
for words in all 8600-8610 8609 'all --from 2024'; do
    echo "get $words"
    # shellcheck disable=SC2086 # several words
    expect 0 found get $words "${own[@]}"
    cmp a.rfcs/rfc8609.txt b.rfcs/rfc8609.txt
    has_not found.err 'too many peers'
    rm -r b.rfcs
done

echo "rfcquery asks a class for all that it knows, and a hall only for its own RFCs"
while read -r others own_scopes option; do
    list "${ports[@]:0:others}" "${at#*:}"
    expect 0 queried peer -c 'pquery; rfcquery; index' --trace "${own[@]}" ${option:+"$option"} </dev/null
    has queried.err 'GET RFC-Index'
    found=$(grep -c 'Scope: own' queried.err || true)
    ((found == own_scopes)) || fail "among $others others, $found requests have Scope, not $own_scopes"
done <<END
63 0
64 65
64 0 --manual
END

echo "a hall still tells what a silent peer has"
holder=${at#*:}
document gone.rfcs 8610
start_peer gone
offer gone 1
gone=${at#*:}
start_peer witness
say witness 'pquery; rfcquery'
event witness index
kill -KILL "${pid[gone]}"
ended gone 137
list "${ports[@]:0:64}" "${at#*:}" "$gone"
expect 0 queried peer -c 'pquery; rfcquery; index 8610' "${own[@]}" </dev/null
has queried.log 'The Test Document Number 8610'

echo "with 1,025 peers, a get warns"
list "$holder" "${ports[@]}" 1025
expect 0 warned get all "${own[@]}"
has warned.err 'too many peers'

echo "wait peers pauses, although each sample differs"
touch rotates
: >asked
expect 1 waited peer -c 'wait peers 2000 timeout 2' "${own[@]}"
(($(wc -l <asked) <= 15)) || fail "it has asked $(wc -l <asked) times in two seconds"
