#!/bin/bash
# `get` saves its index, and `ls` then receives only what differs. A stale or damaged copy changes no answer.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

mkdir holder.rfcs
for ((n = 1001; n <= 1200; n++)); do
    printf 'Request for Comments: %d\n\n                    Document %d\n\nAbstract\n' "$n" "$n" >"holder.rfcs/rfc$n.txt"
done
touch -d '1 day ago' holder.rfcs/*
cp -a holder.rfcs mine
rm mine/rfc1200.txt
start_rs rs
start_peer holder
offer holder 200
mine=(--rs "$rs" --share mine --state state)

# lists NAME: the output of `ls` is what it was without a saved index.
lists() {
    expect 0 "$1" ls --trace "${mine[@]}"
    cmp plain.log "$1.log" || fail "ls differs: $1.log"
}

expect 0 plain ls --trace "${mine[@]}"
has_not plain.err 'Have:'

expect 0 get get all --trace "${mine[@]}"
has get.err 'Have:' 'Same:'
cmp {holder.rfcs,mine}/rfc1200.txt
saved=$(echo state/library-*/index)
inode=$(stat -c %i "$saved")
ln "$saved" kept # so that no new file gets this inode
expect 0 again get all "${mine[@]}"
[[ $(stat -c %i "$saved") == "$inode" ]] || fail "an unchanged index is written again"

rm mine/rfc1200.txt
lists patched
has patched.err 'Same:'
has_not patched.err 'Document 1100'

sed -i '/^1050\t/d; s/Document 1100/Dokument 1100/; s/^1150\t/9150\t/' "$saved"
lists damaged
has damaged.err 'Same:' 'Document 1100'

truncate -s 5000 "$saved"
lists cut

echo "of several holders with different libraries, at most one sends its whole index"
tiny() { # DIR: so many documents that a patch of five ranges is too large for a client that offers to relay
    mkdir "$1"
    for ((n = 1; n <= 3000; n++)); do
        printf 'Request for Comments: %d\n\n                    Document %d\n\nAbstract\n' "$n" "$n" >"$1/rfc$n.txt"
    done
    touch -d '1 day ago' "$1"/*
}
tiny member
start_rs crowd
for i in 1 2 3; do
    cp -a member "h$i.rfcs"
    rm "h$i.rfcs/rfc200$i.txt"
    start_peer "h$i" --compress always --search=no
    offer "h$i" 2999
done
rm member/rfc{300,700,1100,1500}.txt
expect 0 member get all --trace --rs "$rs" --share member --state state
patches=$(grep -c 'Same:' member.err || true)
((patches >= 2)) || fail "$patches of 3 holders send a patch"

echo "a search does not need the whole index of a peer that cannot search"
expect 0 search search document --trace --rs "$rs" --share member --state state
has search.err 'Same:'
has_not search.err 'Document 2500' 'may be incomplete'
