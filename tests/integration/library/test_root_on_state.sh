#!/bin/bash
# What root makes in another user's state belongs to that user.
here=$(realpath "$(dirname "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

mkdir theirs
if ((EUID != 0)) || ! chown 65533:65534 theirs; then
    echo 'only root can give files to another user'
    exit 77
fi
document holder.rfcs 8601
index 01/01/2026 Title >holder.rfcs/rfc-index.txt
signer librarian
sign holder.rfcs
start_rs rs
start_peer holder --trust "$signer"
offer holder 1
document source 8603
state=$work/theirs/new/state

# leaves_nothing COMMAND...
leaves_nothing() {
    expect 0 command "$@" --share library --state "$state"
    check_owners "$1"
}

check_owners() {
    local kept
    kept=$(find theirs ! -uid 65533 -o ! -gid 65534)
    [[ -z $kept ]] || fail "after $1, root owns $kept"
}

leaves_nothing update --from source --search=no
leaves_nothing status
leaves_nothing search document --rs "$rs"
leaves_nothing ls --rs "$rs"
leaves_nothing info 8601 --rs "$rs" --trust "$signer"
leaves_nothing get all --rs "$rs" --listen 127.0.0.1:0
leaves_nothing peer --rs "$rs" --listen 127.0.0.1:0 -c 'wait rfcs 2'
start server rs --json --listen 127.0.0.1:0 --state "$state"
event server listening
kill "${pid[server]}"
ended server 143
check_owners rs
ls -d "$state"/{planned,signed/rfc-index.txt,peer-*/companions} >/dev/null

echo 'a file that was there keeps its owner'
touch roots
for lock in "$state"/library-*/cards.db.lock; do ln -f roots "$lock"; done
expect 0 status status --share library --state "$state"
[[ -O roots ]] || fail "root's file was given away"

# without CAPABILITIES MODE OWNER: root lacks them, and works in a new folder of another user that has
# this mode. Then the state belongs to OWNER.
without() {
    local dir=without$1.$2
    mkdir -p "$dir/library"
    chown -R 65533:65534 "$dir"
    chmod "$2" "$dir" "$dir/library"
    printf '#!/bin/bash\nexec setpriv --bounding-set %s %q "$@"\n' "$1" "$P2PDI" >limited
    chmod +x limited
    local places=(--share "$dir/library" --state "$dir/state")
    P2PDI=./limited expect 0 get get all --rs "$rs" --listen 127.0.0.1:0 --trust "$signer" "${places[@]}"
    P2PDI=./limited expect 0 search search document --rs "$rs" "${places[@]}"
    ls "$dir"/library/{rfc8601.txt,SHA256SUMS,SHA256SUMS.sig,.p2pdi/rfc-index.txt} >/dev/null
    ls "$dir"/state/library-*/search.db >/dev/null
    [[ $(stat -c %u:%a "$dir/library/.p2pdi") == "65533:$2" ]] || fail "$dir: .p2pdi differs from its parent"
    [[ -z $(find "$dir/state" ! -uid "$3") ]] || fail "$dir: the state does not belong to $3"
}

echo 'root keeps what it could not use afterwards'
without -dac_override 777 0
without -dac_override,-dac_read_search,-fowner 777 0
without -fowner 755 65533
without -fowner 1777 0
