#!/bin/bash
# A mirror says when it has everything, and otherwise what it lacks. `status` tells the same.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"

# mirror NAME ARGUMENT...
mirror() { start "$1" mirror --rs "$rs" --listen 127.0.0.1:0 --share "$1.rfcs" --state "$work/$1.state" "${@:2}"; }
stop() {
    kill -TERM "${pid[$1]}"
    ended "$1" 143
}

start_rs rs
mirror plain
says plain.err 'the mirror has 0 RFCs and is waiting for a peer'

document samples.rfcs 90002
start_peer samples
offer samples 1
says plain.err 'is waiting for a peer that offers RFCs as text files; skipped 1 generated sample'
say samples quit
ended samples 0

signer librarian
for number in 8609 8610 8611 8612 90001; do document a.rfcs "$number"; done
sign a.rfcs
mv a.rfcs/rfc861[12].txt .
start_peer a
offer a 3
has_not_yet plain.err 'the mirror has everything that the peers offer: 2 RFCs; skipped 1 generated sample' 'RFC 8609 from'
expect 0 status status --state plain.state
has status.log 'plain.rfcs, with 2 RFCs' 'the mirror has everything' 'http://127.0.0.1:'

echo "with --trust the goal is the list"
mirror signed --trust "$signer" -v
mirror json --trust "$signer" --json
has_not_yet signed.err 'the mirror is still missing 2 RFCs (8611-8612) from the signed list dated' 'has everything'
has signed.err 'RFC 8609 from'
until event json mirror && [[ $line == *'is still missing'* ]]; do :; done
[[ $(field has_all) == false && $(field lacking) == 2 ]] || fail "$line"
has json.log '"event":"done"'

mv rfc861[12].txt a.rfcs
says signed.err 'the mirror has everything in the signed list dated'
cmp a.rfcs/rfc8612.txt signed.rfcs/rfc8612.txt
until event json mirror && [[ $(field has_all) == true ]]; do :; done
[[ $(field held) == 4 ]] || fail "$line"
says plain.err 'the mirror has everything that the peers offer: 4 RFCs'

echo "without a list, and with a peer that does not answer, it does not have everything"
signer stranger
mirror listless --trust "$signer"
says listless.err 'the mirror is waiting for a signed list'
for name in listless signed json; do stop "$name"; done
kill -KILL "${pid[a]}"
ended a 137
mirror late
says late.err 'the mirror may be missing RFCs: no response from 1 peer'
stop late
has_not late.err 'has everything'

echo "its library is remembered"
stop plain
expect 0 read read 8612 --state plain.state
expect 0 status status --state plain.state
has status.log 'not running'

echo "nor has it everything when the holder leaves in the middle"
start_rs rs2
document slow.rfcs 8613 20000
start_peer slow --up 20k --compress never --search=no # on a busy machine, indexing so long a text delays its end
offer slow 1
document little.rfcs 8609
start_peer little
offer little 1
mirror cut -v
becomes cut.rfcs/rfc8609.txt little.rfcs/rfc8609.txt
says cut.err 'RFC 8613'
say slow quit
ended slow 0
says cut.err 'the mirror is still missing 1 RFC (8613)'
stop cut
has_not cut.err 'has everything'
