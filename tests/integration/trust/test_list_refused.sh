#!/bin/bash
# The librarian learns what is not signed yet. A peer that refuses a newer list or index says why, once.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

doctor() { expect 0 doctor doctor --rs "$rs" --listen 127.0.0.1:0 --state "$work/doctor.state" "$@"; }
once() { [[ $(grep -cF -e "$2" "$1") == 1 ]] || fail "$1 does not say '$2' once"; }

signer new
new=$signer
signer librarian
for n in 8601 8602; do document a.rfcs $n; done
sign a.rfcs
start_rs rs
doctor --share a.rfcs
has_not doctor.log signed
echo more >>a.rfcs/rfc8602.txt
document a.rfcs 8603
doctor --share a.rfcs
has doctor.log '1 file is not signed yet' 'it: rfc8603.txt' 'p2pdi sign' '1 file differs from the signed list' 'it: rfc8602.txt'
: >a.rfcs/SHA256SUMS.sig
doctor --share a.rfcs
has doctor.log 'SHA256SUMS.sig is empty'
sign a.rfcs

start_peer a
offer a 3
follower=(--rs "$rs" --state "$work/m.state" --trust "$signer")
start mirror mirror --json --listen 127.0.0.1:0 --share m.rfcs "${follower[@]}"
becomes m.rfcs/rfc8603.txt a.rfcs/rfc8603.txt
doctor --share m.rfcs --trust "$signer"
has_not doctor.log signer
for n in 8604 8605; do
    document a.rfcs $n
    sign a.rfcs new
    says mirror.err "$new"
done
doctor --share m.rfcs --trust "$signer"
once doctor.log "$new"
expect 0 get get all --share other.rfcs --rs "$rs" --state "$work/doctor.state" --trust "$signer"
once get.err "$new"
sign a.rfcs
becomes m.rfcs/rfc8605.txt a.rfcs/rfc8605.txt
once mirror.err "$new"

# The list names an index that nobody has.
cp -r a.rfcs with_index
index 01/02/2020 Title >with_index/rfc-index.txt
sign with_index
rm with_index/rfc-index.txt
"$P2PDI" get all --share with_index --rs "$rs" --state "$work/doctor.state" --trust "$signer" 2>get.err &&
    fail "get all says that it is done"
once get.err 'none of the peers that responded has a copy of rfc-index.txt'

# To a machine whose clock is behind, an index looks as this one does.
start_rs future
: >body
python3 "$here/../helpers/false_list.py" "$rs" "$signer" body ', rfc-index.txt 32472144000 1' >false.log &
pid[false]=$!
says false.log 200
"$P2PDI" get all --rs "$rs" --share late.rfcs --state "$work/late.state" 2>get.err && fail "get all says that it is done"
once get.err "it is dated 2999-01-01, but this machine's clock says"
