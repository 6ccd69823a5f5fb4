#!/bin/bash
# While the server is down, read, info, search and get ask the peers that it last named. They may be strangers by then.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
export P2PDI_STATE=$work/state P2PDI_SHARE=$work/own.rfcs
REMEMBERED='the last known peers'

# team NAME NUMBER [OPTION...]: a server NAME.rs, and a peer NAME with that RFC and the next two. Sets $rs.
team() {
    local name=$1 first=$2 n
    shift 2
    for n in 0 1 2; do document "$name.rfcs" $((first + n)); done
    start_rs "$name.rs" "$@"
    start_peer "$name" --trace "$@"
    offer "$name" 3
}
stop() {
    kill -CONT "${pid[$1]}"
    kill -TERM "${pid[$1]}"
    ended "$1" 143
}
team open 8601
open=$rs
expect 0 key key new --key "$work/key"
cp key older.key
expect 0 key key new --key "$work/key"
team closed 8701 --key "$work/key"
closed=(--rs "$rs" --key "$work/key")
team other 8801
other=$rs

# Each of the commands remembers, and each uses what another has remembered.
expect 0 first read 8601 --rs "$open"
has_not first.err "$REMEMBERED"
until "$P2PDI" search document "${closed[@]}" >/dev/null 2>&1; do # the peer builds its index
    ((SECONDS < patience)) || fail 'the peer does not search'
done
expect 0 first read 8701 "${closed[@]}" --key "$work/older.key" --state "$work/older.state"
expect 0 first get 8801 --rs "$other" --share first.rfcs

# A server that says nothing is given up after a moment. Without remembered peers, get would wait for half a minute.
freeze "${pid[open.rs]}"
with_factor 2 expect 0 read read 8602 --rs "$open"
has read.log 'Document Number 8602'
has read.err "$REMEMBERED"
with_factor 2 expect 0 get get 8602 --rs "$open" --share new.rfcs --json --trace --listen :0
cmp open.rfcs/rfc8602.txt new.rfcs/rfc8602.txt

# Nothing is offered: get does not register, names no port, and listens on loopback.
has get.log '"host":"127.0.0.1"'
has get.err 'GET RFC'
has_not get.err REGISTER 'Port:'
for name in open other closed; do stop $name.rs; done
expect 0 info info 8603 --rs "$open"
has info.log 'Document Number 8603'
expect 0 read read 8802 --rs "$other"

# Without a key the peers get no words.
expect 3 search search marmalade --rs "$open"
expect 4 search search marmalade --rs "$open" --share new.rfcs
say open status
event open status
has_not_yet open.err '"event":"status"' marmalade
expect 0 search search document 8702 "${closed[@]}"
has closed.err 'document%208702'
has search.log 8702
expect 0 get get 8701 "${closed[@]}" --share new.rfcs

# A list belongs to its server and its key. With several servers, the lists of all count.
expect 4 read read 8801 --rs "$open"
expect 3 read read 8701 "${closed[@]}" --key none
expect 3 read read 8601 --rs "$open" --key "$work/key"
has_not read.err "$REMEMBERED"
expect 0 read read 8701 "${closed[@]}" --key "$work/older.key" --state "$work/older.state"
expect 3 read read 8701 "${closed[@]}" --key "$work/older.key" # although that peer takes this key
expect 0 get get 8603 8803 --rs "$other,$open" --share new.rfcs

# get is done only if the peers that have come meanwhile cannot matter.
expect 0 get get 8601-8603 --rs "$open" --share new.rfcs
expect 4 get get 8604 --rs "$open" --share new.rfcs
expect 1 all get all --rs "$open" --share all.rfcs -q
has all.err 'other peers may have more'
cmp open.rfcs/rfc8603.txt all.rfcs/rfc8603.txt
expect 3 list ls --rs "$open"

# A list lasts for a day. One that is damaged counts as none.
touch -d '23 hours ago' state/peers/*
expect 0 read read 8601 --rs "$open"
cp -a state old.state
cp -a state damaged.state
touch -d '25 hours ago' old.state/peers/*
for list in damaged.state/peers/*; do truncate -s 40 "$list"; done
for state in old damaged; do
    expect 3 read read 8601 --rs "$open" --state "$work/$state.state"
done

# If the remembered peers are silent too, the status is that of a server that cannot be reached.
freeze "${pid[open]}"
with_factor 1 expect 3 read read 8601 --rs "$open"
has read.err "$open"
stop open
expect 3 get get 8602 --rs "$open" --share new.rfcs

# A newer list replaces the older one, also if it is empty. Old lists are removed.
freeze "${pid[other]}" # or it would register again
start_rs back --listen "$other"
expect 4 read read 8801 --rs "$other"
team last 8901
expect 0 read read 8901 --rs "$rs" --state "$work/old.state"
[[ $(find old.state/peers -type f ! -name lock | wc -l) == 1 ]] || fail 'old lists stay'
stop back
kill -CONT "${pid[other]}"
expect 3 read read 8801 --rs "$other"
