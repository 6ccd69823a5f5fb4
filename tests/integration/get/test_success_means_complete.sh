#!/bin/bash
# `get` and `verify` end with 0 only if they have reached their goal. torture/test_random_teams tries many more teams.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

# on NAME CODE ARGUMENT...: with the library NAME.rfcs; what it says is in said.log and said.err.
on() { expect "$2" said "${@:3}" --rs "$rs" --share "$1.rfcs" --state "$work/$1.state"; }

# A colleague's peer with one RFC does not hide the librarian's.
signer librarian
for n in {8601..8609}; do document whole.rfcs "$n"; done
sign whole.rfcs
offering single 8601
start_peer whole
offer whole 9
for what in all 8601-8609; do
    on "$what" 0 get "$what" --trust "$signer"
    diff -r -x .p2pdi whole.rfcs "$what.rfcs"
done

# A flawed copy that cannot be replaced is a failure, and an empty or unreadable one is not just missing.
truncate -s 1000 all.rfcs/rfc8602.txt
mkdir -p all.rfcs/.p2pdi/replaced
chmod a-w all.rfcs/.p2pdi/replaced
P2PDI=$(respecting_modes) on all 1 get all -q
has said.err 'is still damaged'
chmod u+w all.rfcs/.p2pdi/replaced
: >all.rfcs/rfc8602.txt
on all 5 verify --trust "$signer"
has said.log 'rfc8602.txt: it is empty'
printf '\xef\xbb\xbf' | cat - whole.rfcs/rfc8603.txt >all.rfcs/rfc8603.txt
on all 5 verify --trust "$signer"
has said.log 'rfc8603.txt: it was saved with a byte order mark'
on all 0 verify --repair --trust "$signer"
cmp {whole,all}.rfcs/rfc8602.txt
chmod 0 all.rfcs/rfc8602.txt
P2PDI=$(respecting_modes) on all 1 verify -q
has said.err 'cannot read rfc8602.txt'

# A peer that was killed can add nothing to the signed list, except with --unlisted. The event `complete` tells which.
start_peer killed
offer killed 0
kill -KILL "${pid[killed]}"
ended killed 137
on late 0 get all --trust "$signer" --json
has said.err "no response from $at" 'the signed list dated 20'
has said.log '"ok":true'
on late 1 get all --trust "$signer" --unlisted --json
has said.log '"ok":false'
expect 3 said peer --json --rs 127.0.0.1:1 --share late.rfcs -c 'get 8610'
has said.log '"ok":false'
start_peer killed
offer killed 0

# Without the librarian's peer, each get names what the list has besides.
say whole quit
ended whole 0
mkdir short.rfcs
cp whole.rfcs/SHA256SUMS* short.rfcs
for _ in first repeat; do
    on short 1 get all -q --trust "$signer"
    has said.err '8 RFCs are missing (8602-8609)'
done
ln -s nowhere short.rfcs/rfc8602.txt
mkdir short.rfcs/rfc8603.txt
on short 0 verify --trust "$signer"
has said.log 'RFCs 8602-8609 are missing'

# More holders than a peer asks at a time, and each has an RFC of its own.
for n in {8701..8760}; do
    document "h$n.rfcs" "$n" 5
    start_peer "h$n" --search=no --workers 1
    offer "h$n" 1
done
on crowd 0 get all
(($(find crowd.rfcs -name 'rfc*.txt' | wc -l) == 61)) || fail "some holders were not asked"
