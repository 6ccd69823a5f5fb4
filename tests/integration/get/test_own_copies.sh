#!/bin/bash
# People's own copies also differ in form feeds and empty lines. A damaged one never replaces a sound one.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

for number in 8001 8002 8003 8004; do
    document right $number
    sed -i '0~56s/.*/\f/' right/rfc$number.txt
done
# The folder has 8001 cut off within a line, and 8002 with CRLF.
mkdir folder.rfcs
tr -d '\f' <right/rfc8001.txt >flat.txt
head -c 3000 flat.txt >folder.rfcs/rfc8001.txt
sed '/^$/d; s/$/\r/' right/rfc8002.txt >folder.rfcs/rfc8002.txt
touch -d '2 minutes ago' folder.rfcs/* # without leases a new, cut file waits
cp -r right mine
start_rs rs
start_peer folder
offer folder 2
own=(--rs "$rs" --share mine --state "$work/mine.state")
is_right() { for number; do cmp "right/rfc$number.txt" "mine/rfc$number.txt"; done; }
restart() { say "$1" quit && ended "$1" 0 && start_peer "$1" && offer "$1" "$2"; }

expect 0 flawed verify --repair "${own[@]}"
expect 0 update update --from folder.rfcs --share mine --state "$work/mine.state"
has update.err rfc8001.txt rfc8002.txt
is_right 8001 8002

# One copy against one: 8003 ends early at a line end there, and 8004 has a wrong letter here.
head -n 100 right/rfc8003.txt >folder.rfcs/rfc8003.txt
cp right/rfc8004.txt folder.rfcs
sed -i 's/Line 30 /Mine 30 /' mine/rfc8004.txt
restart folder 4
expect 5 tie verify "${own[@]}"
has tie.log "RFC 8003 here differs from what others have, but the vote is tied at one copy each" \
    'RFC 8004 here differs'
has tie.err 'p2pdi update NUMBER'
has_not tie.err --repair
expect 5 repair verify --repair --json "${own[@]}"
has repair.log '"tie":true' 'p2pdi verify --repair NUMBER'
has mine/rfc8004.txt 'Mine 30 '
# Numbers limit the check, and name the copies to replace.
expect 0 limited verify 8001-8002 "${own[@]}"
has limited.err 'compared 2 of 2 '
expect 4 unknown verify 7000 "${own[@]}"
expect 2 word verify everything "${own[@]}"
expect 0 named verify --repair 8004 "${own[@]}"
is_right 8003 8004

# The copy of 8003 here has CRLF. Two holders have only its beginning, and one has all of it.
cp -rp folder.rfcs second.rfcs
cp -r right whole.rfcs
for name in second whole; do
    start_peer $name
    offer $name 4
done
sed 's/$/\r/' right/rfc8003.txt >mine/rfc8003.txt
expect 0 lossless get 8003 "${own[@]}"
is_right 8003

# The sound text wins against two flawed copies, in a get and in `read`.
rm mine/rfc800[12].txt
expect 0 read read 8001 "${own[@]}"
has read.log 'Line 200 of document 8001'
expect 0 get peer -c 'rfcquery; get 8001 8002' "${own[@]}"
is_right 8001 8002

# A difference does not hide a peer that gave no answer.
sed -i 's/Line 30 /Mine 30 /' mine/rfc8004.txt
freeze "${pid[whole]}"
with_factor 1 expect 5 silent verify "${own[@]}"
has silent.err "cannot compare with peer $at" 'p2pdi update NUMBER'
