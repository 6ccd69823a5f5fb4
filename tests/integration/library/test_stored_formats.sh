#!/bin/bash
# Samples of the formats in docs/FILES.md, as releases have stored them. Add a sample for each new version of a format,
# and never change an old one.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
export HOME=$work/home XDG_STATE_HOME=$work/state XDG_CONFIG_HOME=$work/config
state=$XDG_STATE_HOME/p2pdi
mkdir -p "$HOME" "$state"

# database FILE APPLICATION_ID: replaces the file with one of version 1, built from the SQL on standard input.
database() {
    rm -f "$1"{,-wal,-shm}
    python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2] + sys.stdin.read())' \
        "$1" "PRAGMA application_id = $2; PRAGMA user_version = 1;"
}
digest() { sha256sum | cut -c1-64; }
# times_of FILE SEPARATOR: prints its mtime and ctime in nanoseconds.
times_of() { stat -c "%.9Y$2%.9Z" "$1" | tr -d .; }

echo 'records.db of version 1, and cookie'
document a.rfcs 8601
now=$(date +%s)
for reached in '' 'CREATE TABLE reached (cookie BLOB PRIMARY KEY, ip BLOB NOT NULL, port INTEGER NOT NULL,
        dead_until_s INTEGER NOT NULL) WITHOUT ROWID;'; do
    [[ -z $reached ]] || { kill "${pid[rs]}" && ended rs 143; }
    mkdir -p rs.state/rs
    database rs.state/rs/records.db 1345474642 <<END
CREATE TABLE peer (cookie BLOB PRIMARY KEY, peer INTEGER NOT NULL, ip BLOB NOT NULL, port INTEGER NOT NULL,
    active INTEGER NOT NULL, expires_s INTEGER NOT NULL, last_registered_s INTEGER NOT NULL, name TEXT NOT NULL,
    os TEXT NOT NULL, stamps BLOB NOT NULL) WITHOUT ROWID;
INSERT INTO peer VALUES (x'$(printf 1234567890123 | digest)', 41, x'00000000000000000000ffff7f000001', 4000, 0, $now, $now,
    'stored', 'Linux', x'00f153650000000001000000');
$reached
END
    start_rs rs
    rm -rf a.state
    asked=(--rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state")
    expect 0 first peer -c 'wait rfcs 1 timeout 60' "${asked[@]}"
    peer_state=$(echo a.state/peer-*)
    echo 1234567890123 >"$peer_state/cookie"
    expect 0 known peer --json -c register "${asked[@]}"
    grep '"event":"registered"' known.log | grep -q '"peer":41\b' || fail "the stored peer was not recognised: $(<known.log)"
done

echo 'hashes.db, port, running and peers'
for file in a.state/*/hashes.db; do
    database "$file" 1345471560 <<END
CREATE TABLE hash (name TEXT PRIMARY KEY, inode INTEGER NOT NULL, size_bytes INTEGER NOT NULL, mtime_ns INTEGER NOT NULL,
    ctime_ns INTEGER NOT NULL, sha256 BLOB NOT NULL, title TEXT NOT NULL) WITHOUT ROWID;
INSERT INTO hash VALUES ('rfc8601.txt', $(stat -c %i,%s a.rfcs/rfc8601.txt), $(times_of a.rfcs/rfc8601.txt ,),
    x'$(digest <a.rfcs/rfc8601.txt)', 'A Stored Title');
END
done
start_peer a
offer a 1
echo "${at#*:}" | cmp - "$peer_state/port"
printf '%s\0' "$work/a.rfcs" "$rs" "http://$at" | cmp - "$peer_state/running"
mkdir -p empty "$state/peers"
saved=$state/peers/$(printf ' 127.0.0.1:1' | digest | cut -c1-32)
rows=('Hostname\tPeer\tActive\tTTL\tPort\tRegistrations\tLast-Registered\tReachable'
    "127.0.0.1\t41\t1\t7200\t${at#*:}\t1\t2026-01-02T03:04:05Z\tyes")
printf '%b\n' 'p2pdi peers 1' "${rows[@]}" >"$saved"
expect 0 remembered read 8601 --rs 127.0.0.1:1 --share empty
has remembered.log 'Line 200 of document 8601'
expect 0 listed ls --rs "$rs" --share empty
has listed.log 'A Stored Title'
ended a 0

echo 'SHA256SUMS, its signature, and the copy in trust'
signer=SHA256:zE4rMzs6iPycWMIZmRJh6LsWGaYrn/JQUoYLjlH43w0
library=$HOME/signed
mkdir "$library"
printf 'Request for Comments: 7001\n\n   Marmalade\n' >"$library/rfc7001.txt"
cat >"$library/SHA256SUMS" <<END
# p2pdi library list 1
# serial 1799152555
8fd8e8e676bb9db7e57354f891b8e270defbe010dc2e853560c87a5f69ab301e  rfc7001.txt
END
cat >"$library/SHA256SUMS.sig" <<END
-----BEGIN SSH SIGNATURE-----
U1NIU0lHAAAAAQAAADMAAAALc3NoLWVkMjU1MTkAAAAg6IzA/Nh+J8Pk7EUBoE42j/xDd9
WRjXv0vtQ4+IkIg2MAAAANcDJwZGktbGlicmFyeQAAAAAAAAAGc2hhNTEyAAAAUwAAAAtz
c2gtZWQyNTUxOQAAAEChyWIRNhG/d+gtdyhy7KmpO4HHS+VJjNshPSYEYfGScCW5MbEe8c
XdLseGr/y8hNtBTwkLQV0XIIGsZjKa8MoI
-----END SSH SIGNATURE-----
END
expect 0 signed verify --share "$library" --trust "$signer" --rs "$rs"
cat "$library"/SHA256SUMS{.sig,} | cmp - "$state/trust/cc4e2b333b3a88fc9c58c219991261e8bb1619a62b9ff25052860b8e51f8df0d"
rm "$library"/SHA256SUMS{.sig,}
expect 0 kept verify --share "$library" --trust "$signer" --rs "$rs"
cat kept.log kept.err | grep -q '1 matching'

echo 'home, user-home and path'
printf '%s\0' /gone/signed >"$state/home"
printf '%s\0' /gone >"$state/user-home"
expect 0 home read 7001 --rs "$rs"
has home.log Marmalade
grep -qzx "$library" "$state"/library-*/path

echo moved
mkdir -p "$HOME/.local/state/p2pdi"
printf '%s\n%s\n\n\0' "$XDG_STATE_HOME" "$XDG_CONFIG_HOME" >"$HOME/.local/state/p2pdi/moved"
(unset XDG_STATE_HOME XDG_CONFIG_HOME && expect 0 moved read 7001 --rs "$rs")
has moved.log Marmalade

echo mounts
mkdir -p disk/rfcs "$state/mounts"
record=$state/mounts/$(printf %s "$work/disk/rfcs" | digest | cut -c1-32)
printf '%s\0' "$work/disk" >"$record"
printf '%s\0' '1a2b 2' >"$record.id"
expect 1 unmounted get 8601 --share disk/rfcs --rs "$rs" --listen 127.0.0.1:0
has unmounted.err 'not mounted'

echo companions
document listed 8601
printf '[{"errata_id":"7","doc-id":"RFC8601","errata_status_code":"Verified","update_date":"2020-01-02 00:00:00"}]' >listed/errata.json
for _ in new outdated; do
    expect 0 scanned peer -c 'wait rfcs 1 timeout 60' --share listed --rs "$rs" --listen 127.0.0.1:0
    editions=$(grep -l errata.json "$state"/peer-*/companions)
    cmp "$editions" - <<END
2
errata.json $(stat -c %s listed/errata.json) $(times_of listed/errata.json ' ') 1577923200 1 $(digest <listed/errata.json)
END
    sed -i '1s/2/1/; s/ 1577923200 1 / 1577923200 2 /' "$editions" # version 1 counted repeated entries
done
