#!/bin/bash
# A text differs from its cached hash, although its size and times are the same. `verify` names it, and keeps the old
# hash unless the others or a signed list confirm the bytes.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

own=(--share a.rfcs --state "$work/a.state")
hash_of() { sha256sum <"$1" | cut -c 1-64; }

# cache NUMBER [HASH]: prints the hash that the peer a has cached. With HASH it first stores that.
cache() {
    python3 -c 'import sqlite3, sys
name = f"rfc{sys.argv[2]}.txt"
with sqlite3.connect(sys.argv[1]) as db:
    for digest in sys.argv[3:]:
        db.execute("UPDATE hash SET sha256 = ? WHERE name = ?", [bytes.fromhex(digest), name])
    print(db.execute("SELECT sha256 FROM hash WHERE name = ?", [name]).fetchone()[0].hex())' a.state/peer-*/hashes.db "$@"
}

# rot NUMBER: no program can keep a file's ctime. So this changes a letter, and gives the cache the hash of the original.
rot() {
    sed -i 's/Line 30 /Mine 30 /' "a.rfcs/rfc$1.txt"
    expect 0 scan peer -c 'wait rfcs 3' --manual --rs "$rs" --listen 127.0.0.1:0 "${own[@]}"
    cache "$1" "$(hash_of "right/rfc$1.txt")" >/dev/null
}
is_right() { [[ $(cache "$1") == "$(hash_of "right/rfc$1.txt")" ]] || fail "the hash of $1 is not the original's"; }
offers_right() { "$P2PDI" ls --json --rs "$rs" --share none --state "$work/ls.state" 8603 | grep -c "$(hash_of right/rfc8603.txt)" | grep -qx 2; }

for number in 8601 8602 8603; do document right $number; done
cp -r right a.rfcs
start_rs rs

# Without a server, verify itself caches the hashes for its next run.
mkdir lone
seq 10000 | tee lone/rfc{1..400}.txt >/dev/null
lone=(--rs 127.0.0.1:1 --share lone --state "$work/lone.state")
expect 3 lone verify "${lone[@]}"
spoil_hashes lone.state 400
expect 5 lone verify "${lone[@]}"
has lone.err '400 files are damaged'

# A peer's hashes can be read as soon as it has scanned its library, even if no time passes.
with_stopped_clock start_peer a --manual
event a library
is_right 8601
kill -KILL "${pid[a]}"
ended a 137
rot 8601

# Nobody else has the RFC. A second run says the same, and so does a run without a server.
for server in "$rs" "$rs" 127.0.0.1:1; do
    expect 5 alone verify --rs "$server" "${own[@]}"
    has alone.log 'damaged   rfc8601.txt'
    has alone.err 'touch a.rfcs/rfc8601.txt' 'p2pdi update 8601'
    has_not alone.log 8602 8603
    for directory in a.state/peer-*; do [[ -e $directory/running ]] || rm -r "$directory"; done # of the other server
    is_right 8601
done

# Beside the running peer, which is no witness, and whose offer cannot be had.
start_peer a
offer a 3
for _ in 1 2; do
    expect 5 beside verify --json --rs "$rs" "${own[@]}"
    has beside.log '"file":"rfc8601.txt","state":"damaged"'
    has beside.err "cannot compare RFC 8601 with the copy at $at: content did not match"
done
is_right 8601
touch a.rfcs/rfc8601.txt
say a quit
ended a 0
expect 4 accepted verify --rs "$rs" "${own[@]}"

# One other holder has the original. That is no tie, since the cache agrees with it.
cp -r right b.rfcs
start_peer b
offer b 3
cp right/rfc8601.txt a.rfcs
rot 8602
expect 5 team verify --rs "$rs" "${own[@]}"
has team.err "try: run \`p2pdi verify --repair\`"
has_not team.log 'tied'
expect 0 repair verify --repair --rs "$rs" "${own[@]}"
diff -r -x .p2pdi right a.rfcs

# The cache is wrong, and the other holder confirms the file. The running peer learns the right hash, too.
wrong=$(hash_of /dev/null)
cache 8603 "$wrong" >/dev/null
start_peer a
offer a 3
expect 0 confirmed verify --rs "$rs" "${own[@]}"
is_right 8603
eventually offers_right
for name in a b; do
    say $name quit
    ended $name 0
done

# `sign` asks before it signs a damaged file.
ssh-keygen -q -t ed25519 -N '' -f librarian
rot 8601
expect 1 doubt sign --with librarian "${own[@]}"
has doubt.log 'rfc8601.txt: its SHA-256 has changed'
[[ ! -e a.rfcs/SHA256SUMS ]] || fail "the damaged file is signed"
cp right/rfc8601.txt a.rfcs
expect 1 doubt sign --with librarian --share lone --state "$work/lone.state" # no peer has ever run there
has doubt.log 'rfc400.txt: its SHA-256 has changed'

# A signed list confirms the file without a network. It cannot speak for a file that it lacks.
mv a.rfcs/rfc8602.txt .
expect 0 sign sign --json --with librarian "${own[@]}"
line=$(grep '"event":"signed"' sign.log)
mv rfc8602.txt a.rfcs
rot 8602
cache 8603 "$wrong" >/dev/null
expect 5 signed verify --trust "$(field signer)" "${own[@]}"
has signed.log 'damaged   rfc8602.txt'
has_not signed.log 8603
is_right 8602
is_right 8603
