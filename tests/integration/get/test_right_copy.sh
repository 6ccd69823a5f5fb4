#!/bin/bash
# Holders differ. What `get`, `mirror` and `verify` take, replace and say.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# Two holders have 8001 cut off and 8002 with CRLF. One has 8003 with notes. They agree on 8004 and 8005.
for number in 8001 8002 8003 8004 8005; do document right $number; done
for name in a b c; do cp -r right $name.rfcs; done
for name in a b; do
    head -c 1000 right/rfc8001.txt >$name.rfcs/rfc8001.txt
    touch -d '2 minutes ago' $name.rfcs/rfc8001.txt # without leases a new, cut file waits
    sed 's/$/\r/' right/rfc8002.txt >$name.rfcs/rfc8002.txt
done
echo 'My notes.' >>c.rfcs/rfc8003.txt
start_rs rs
for name in a b c; do
    start_peer $name
    offer $name 5
done
own=(--rs "$rs" --share mine --state "$work/mine.state")
is_right() { for number; do cmp "right/rfc$number.txt" "mine/rfc$number.txt"; done; }
# kept FILE NUMBER: the file that a message in FILE names as kept.
kept() { sed -n "s/.*RFC $2 replaced.* was saved as //p" "$1"; }

# A newcomer ends up with the right copies, whichever holder answers first.
expect 0 new get 8001-8002 "${own[@]}"
is_right 8001 8002
has_not new.err vote
# The script knows all holders before it downloads.
expect 0 vote peer --json -c 'rfcquery; get 8003 8004' "${own[@]}"
is_right 8003
has vote.err 'holders of RFC 8003 have different editions' "$(stat -c %s c.rfcs/rfc8003.txt) bytes at $at"
has vote.log '"event":"voted"' '"voted":1,'
expect 0 clean verify "${own[@]}"
[[ $(<clean.log) == 'RFC 8005 is missing' ]] || fail "verify says: $(<clean.log)"

# verify does not believe the cache of hashes, which knows nothing of damage on the disk.
spoil_hashes mine.state 4
expect 0 anew verify "${own[@]}"

# Own copies that lose by evidence are replaced and kept. One that merely differs stays.
for what in all '8001 8002 8004'; do
    cp -p a.rfcs/rfc800[12].txt mine
    echo 'My notes.' >>mine/rfc8004.txt
    expect 0 get get "$what" "${own[@]}"
    is_right 8001 8002
    cmp a.rfcs/rfc8001.txt "$(kept get.err 8001)"
    cmp a.rfcs/rfc8002.txt "$(kept get.err 8002)"
    has get.err 'RFC 8004 here differs' '2 replaced; 1 local copy differs: see p2pdi verify (with the same '
    has mine/rfc8004.txt 'My notes.'
done

# verify changes nothing without --repair. A web page under an RFC's name differs, too.
echo '<!DOCTYPE html><html><body>Not Found</body></html>' >mine/rfc8005.txt
cp -p a.rfcs/rfc8001.txt mine
cp -r mine before
expect 5 verify verify "${own[@]}"
has verify.log "RFC 8001 here differs from what others have, and is cut off" \
    'RFC 8004 here differs' 'RFC 8005 here differs'
diff -r before mine
expect 0 repair verify --repair 8001-8005 8004 "${own[@]}"
is_right 8001 8002 8003 8004 8005
for number in 8001 8004 8005; do cmp before/rfc$number.txt "$(kept repair.log $number)"; done

# A mirror mends a copy whenever it is cut off, and tells of another version once.
start m mirror --json "${own[@]}"
document corrected 8004 201
for name in a b c; do cp corrected/rfc8004.txt $name.rfcs; done
event m differs
for _ in 1 2; do
    cp -p a.rfcs/rfc8001.txt mine
    event m replaced
    is_right 8001 8004
done
(($(grep -c 'RFC 8004 here differs' m.err) == 1)) || fail "it was not said once"

# Beside the mirror, whose copy is ours and so has no vote.
for name in a b; do
    say $name quit
    ended $name 0
done
expect 5 beside verify --json "${own[@]}"
has beside.log '"event":"differs"' '"rfc":8004'
say c quit
ended c 0
expect 4 alone verify "${own[@]}"
expect 6 nowhere verify --rs "$rs" --share nowhere --state "$work/mine.state"
[[ ! -e nowhere ]] || fail "verify made a library"
