#!/bin/bash
# A peer with --trust takes only the bytes that the signed list names, and the list travels from peer to peer.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

# get CODE NAME ARGUMENT...: into the library NAME.rfcs.
get() { expect "$1" get get "${@:3}" --rs "$rs" --share "$2.rfcs" --state "$work/$2.state" --trust "$signer"; }

# Nine holders agree on other texts, have a newer index and one more RFC, and have signed all that themselves.
signer forger
signer librarian
for n in 8601 8602 8603; do
    document right.rfcs $n
    document wrong $n 150
done
document wrong 8604
index 01/02/2020 'Right Title' >right.rfcs/rfc-index.txt
index 01/03/2020 'Wrong Title' >wrong/rfc-index.txt
sign right.rfcs
sign wrong forger
start_rs rs
for i in {1..9}; do
    cp -r wrong "wrong$i.rfcs"
    start_peer "wrong$i" --search=no
    offer "wrong$i" 4
done
get 4 a all
has get.err 'no reachable peer has a list'
! compgen -G 'a.rfcs/rfc*' || fail "something came without a list"

start_peer right
offer right 3
expect 0 get get 8601 --rs "$rs" --share voted.rfcs --state "$work/voted.state"
cmp wrong/rfc8601.txt voted.rfcs/rfc8601.txt
get 0 a 8601
has get.err 'signed list dated 20'
"$P2PDI" doctor --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state" --trust "$signer" >doctor.log || true
has doctor.log 'the signed list dated 20'
get 0 a all
has get.err 'skipped 1 RFC not on'
diff -r -x .p2pdi -x rfc-index.txt right.rfcs a.rfcs
cmp right.rfcs/rfc-index.txt a.rfcs/.p2pdi/rfc-index.txt
get 4 a 8604
has get.err 'not on the signed list dated 20' --unlisted
get 0 a 8604 --unlisted
cmp wrong/rfc8604.txt a.rfcs/rfc8604.txt

# A wrong copy here is named, replaced and kept, by `get` and by `verify --repair`.
get 0 voted 8601
has get.err 'not sharing rfc8601.txt: its hash does not match the signed list'
cmp right.rfcs/rfc8601.txt voted.rfcs/rfc8601.txt
cmp wrong/rfc8601.txt voted.rfcs/.p2pdi/replaced/rfc8601.txt.1
mkdir b.rfcs
cp wrong/rfc* b.rfcs
expect 0 verify verify --repair --rs "$rs" --share b.rfcs --state "$work/b.state" --trust "$signer"
has verify.err '4 matching, 0 different, 0 missing, 1 unlisted'

# `read` shows the listed text, whatever the library and the nine have. Lines that peers have found are marked.
mkdir r.rfcs
cp wrong/rfc8601.txt r.rfcs
consult=(--rs "$rs" --share r.rfcs --state "$work/b.state" --trust "$signer")
for n in 8601 8602; do
    expect 0 read read $n "${consult[@]}"
    has read.log "Line 200 of document $n"
done
expect 4 read read 8604 "${consult[@]}"
has read.err 'not in the signed list'
# A machine without library and list gets the list from a holder, but only that of its signer.
expect 0 first read 8601 --rs "$rs" --state "$work/first.state" --trust "$signer"
has first.log 'Line 200 of document 8601'
expect 4 stranger read 8601 --rs "$rs" --state "$work/stranger.state" \
    --trust SHA256:0ho+W9H8XZIOxwDzztrOneSp49y4pOMxe/LjgGLp/90
has stranger.err 'cannot find a list signed by a trusted key (--trust)'
for ((tries = 0; tries < patience; tries++)); do # until the holder has indexed it
    "$P2PDI" search document 8603 "${consult[@]}" >search.log 2>search.err || true
    ! grep -q unchecked search.log || break
    sleep 0.5
done
has search.log '(unchecked)'

# A correction reaches a mirror that rests, and others through that mirror.
start mirror mirror --json --rs "$rs" --listen 127.0.0.1:0 --share m.rfcs --state "$work/m.state" --trust "$signer"
event mirror listening
mirror=127.0.0.1:$(field port)
for file in rfc860{1,2,3}.txt; do becomes "m.rfcs/$file" "right.rfcs/$file"; done
cat right.rfcs/SHA256SUMS{.sig,} >older
echo '   A correction.' >>right.rfcs/rfc8602.txt
sign right.rfcs
becomes m.rfcs/rfc8602.txt right.rfcs/rfc8602.txt
cmp m.rfcs/SHA256SUMS right.rfcs/SHA256SUMS
say right quit
ended right 0
get 0 a all
cmp right.rfcs/rfc8602.txt a.rfcs/rfc8602.txt

# A copy that goes wrong is not served, no page shows a wrong text, and the nine do not replace it.
cp wrong/rfc8603.txt m.rfcs
says mirror.err 'not sharing rfc8603.txt'
[[ $(curl -s -o /dev/null -w '%{http_code}' "http://$mirror/rfc8603.txt") == 404 ]] || fail "the wrong copy is served"
curl -s "http://$mirror/read/8603" >page.log
has_not page.log 'of document 8603'
get 5 c 8603
has get.err 'no reachable peer has an edition that matches'
[[ ! -e c.rfcs/rfc8603.txt ]] || fail "a wrong text came"

# A peer names a newer list, and sends an older or a changed one.
cp older body
python3 "$here/../helpers/false_list.py" "$rs" "$signer" body >false.log &
pid[false]=$!
says false.log 200
get 0 a 8601
has get.err 'older than a list that this machine has already seen'
sed 's/^# serial .*/# serial 99999999999/' older >body
get 0 a 8601
has get.err 'modified after it was signed'
cmp a.rfcs/SHA256SUMS right.rfcs/SHA256SUMS
