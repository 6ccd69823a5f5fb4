#!/bin/bash
# What root makes in another user's state belongs to that user.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

mkdir theirs
if ((EUID != 0)) || ! chown 65533:65534 theirs; then
    echo 'only root can give files to another user'
    exit 77
fi
offering holder 8601 8602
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
leaves_nothing get all --rs "$rs" --listen 127.0.0.1:0
leaves_nothing peer --rs "$rs" --listen 127.0.0.1:0 -c register
start server rs --json --listen 127.0.0.1:0 --state "$state"
event server listening
kill "${pid[server]}"
ended server 143
check_owners rs

echo 'a file that was there keeps its owner'
touch roots
ln -f roots "$state"/library-*/cards.db.lock
expect 0 status status --share library --state "$state"
[[ -O roots ]] || fail "root's file was given away"
