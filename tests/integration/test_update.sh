#!/bin/bash
# `p2pdi update --from` a directory and an rsync daemon. The RFC Editor is never contacted.
if [[ -z ${OWN_NETWORK-} ]] && unshare -n ip link set lo up 2>/dev/null; then
    OWN_NETWORK=1 exec unshare -n "$0"
fi
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

index() { printf '(CREATED ON: %s.)\n\n8601 A Title. A. Author. May 2019. (Status: UNKNOWN)\n\n' "$1"; }
for n in 8601 8602 8603; do document source $n; done
index 01/02/2020 >source/rfc-index.txt
echo '[{"errata_id":"1","doc-id":"RFC8601","update_date":"2020-01-02 10:00:00"}]' >source/errata.json
cp -r source wanted
echo '<html>Not Found</html>' >source/rfc8604.txt
echo private | tee source/notes.txt >source/rfc8601-notes.txt
ln -s notes.txt source/rfc8605.txt
document source/authors 8606

# check SOURCE LIBRARY: the same for each kind of source.
check() {
    local from=$1 lib=$2
    expect 0 first update --from "$from" --share "$lib"
    diff -r -x .p2pdi wanted "$lib"
    has first.log 'new: RFC 8601  The Test Document Number 8601' 'new: errata.json'
    has first.err 'rfc8604.txt is not taken: it is a web page' '5 new, 0 replaced, 1 not taken'
    [[ $(stat -c %Y "$lib/rfc8601.txt") == $(stat -c %Y source/rfc8601.txt) ]] || fail "another date"
    expect 0 again update --from "$from" --share "$lib"
    [[ ! -s again.log ]] || fail "something is new: $(<again.log)"

    # It deletes nothing, keeps what it replaces, and does not go back to an older index.
    document "$lib" 8699
    echo 'My own notes.' | tee notes >"$lib/rfc8602.txt"
    index 01/03/2020 | tee newer >"$lib/rfc-index.txt"
    touch -d yesterday "$lib/rfc-index.txt"
    expect 0 third update --from "$from" --share "$lib" --json
    has third.log '"change":"replaced","file":"rfc8602.txt"' '"kept":".p2pdi/replaced/rfc8602.txt.1"' \
        'the library has a newer edition' '"new":0,"replaced":1,"refused":2'
    cmp notes "$lib/.p2pdi/replaced/rfc8602.txt.1"
    cmp wanted/rfc8602.txt "$lib/rfc8602.txt"
    cmp newer "$lib/rfc-index.txt"
    [[ -e $lib/rfc8699.txt && -z $(ls -A "$lib/.p2pdi/incoming") ]] || fail "$(ls -AR "$lib")"
}
check source a

mkdir stick empty
head -c 1000 source/rfc8603.txt >stick/rfc8603.txt
expect 0 cut update --from stick --share a
has cut.err 'it is only the beginning'
cmp wanted/rfc8603.txt a/rfc8603.txt
expect 6 none update --from empty --share a
expect 6 none update --from missing --share b
expect 2 web update --from http://127.0.0.1/ --share b
[[ ! -e b ]] || fail "a library was made for nothing"

# What cannot be read is named, and the rest is taken.
document locked 8601
document locked 8602
document locked/below 8603
chmod 0 locked/rfc8602.txt locked/below
P2PDI=$(respecting_modes) expect 1 locked update --from locked --share c
chmod u+rwx locked/below
has locked.err 'rfc8602.txt is not taken' 'below is not taken' '1 new, 0 replaced, 2 not taken; the update is not complete'

if [[ -z ${OWN_NETWORK-} ]] || ! command -v rsync >/dev/null; then
    echo "rsync was not tried: that needs the program and a network namespace"
    exit 0
fi
ip link set lo up
expect 1 refused update --from rsync://127.0.0.1:8873/rfcs --share b
has refused.err 'Connection refused'
printf 'use chroot = no\nuid = 0\ngid = 0\n[rfcs]\npath = %s/source\n' "$work" >rsyncd.conf
rsync --daemon --no-detach --address 127.0.0.1 --port 8873 --config rsyncd.conf --log-file rsyncd.log </dev/null &
pid[rsyncd]=$!
says rsyncd.log listening
check rsync://127.0.0.1:8873/rfcs 'b: odd name'
