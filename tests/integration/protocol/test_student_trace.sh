#!/bin/bash
# --trace shows tabs, and requests that cannot be framed.
# shellcheck source=tests/integration/helpers/student.sh
source "$(dirname "$0")/../helpers/student.sh"

# shellcheck disable=SC2119 # no replacements
student
expect 0 a peer --trace "${asked[@]}" -c 'register; pquery'
has a.err 'Host:\t' 'Hostname\tPeer\tActive'

start_rs rs --trace
exec {link}<>"/dev/tcp/${rs/://}"
printf 'LEAVE P2P-DI/1.0\nCookie: 4711\nHost: a\e[2Jb\n\nthe body' >request
cat request >&"$link" # in one piece
says rs.err 'an LF without a preceding CR'
has rs.err '   LEAVE P2P-DI/1.0' 'Cookie: ****' 'Host: a [2Jb'
kill -TERM "${pid[rs]}"
ended rs 143
has_not rs.err 'the body'
