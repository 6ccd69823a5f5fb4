#!/bin/bash
# Commands are understood as people type them, `hold` makes a peer known to others, and a `get all` that could not ask
# every peer is no success. tests/unit/rfc/test_rfc_set.c has the ways to write numbers.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document b.rfcs 8609
document b.rfcs 8610
document c.rfcs 8611
start_rs rs
start b peer --json --rs "$rs" --listen 127.0.0.1:0 --share b.rfcs --state "$work/b.state" -c 'wait rfcs 2; hold'
event b registered
asked=(--rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state")

# hold does not register after leave
start_peer d
say d register leave hold
event d left
ended d 0
(($(grep -c '"event":"registered"' d.log) == 1)) || fail "hold registered after leave: $(<d.log)"

# nor with --manual
start m peer --json --rs "$rs" --listen 127.0.0.1:0 --share m.rfcs --state "$work/m.state" --manual -c hold
event m listening
ended m 0
has_not m.log '"event":"registered"'

expect 0 upper LS --rs "$rs" RFC 8609 - 8611
has upper.log 'The Test Document Number 8609' 'The Test Document Number 8610'
expect 0 every ls --rs "$rs" ALL
has every.log 'The Test Document Number 8609'
has every.err 'p2pdi ls title all'
expect 4 series ls --rs "$rs" BCP 14
has series.err "specify the RFC number instead"
expect 0 range GET RFC 8610 - RFC 8609 "${asked[@]}"
diff -r a.rfcs b.rfcs
expect 0 dash ls --rs "$rs" 8610 -8611
has dash.log 'The Test Document Number 8610'
expect 2 words get test document "${asked[@]}"
has words.err "'test' is not an RFC number" '  try: p2pdi ls WORD...'
expect 2 near get mising "${asked[@]}"
has near.err '  try: p2pdi get missing'

# A get of a number needs no index, and `index` lists what others have all the same.
expect 0 'then' peer -c 'get 8609; index' "${asked[@]}"
has then.log 'The Test Document Number 8610'

# A comment that may be meant as numbers is named. The file of commands may be below the home.
printf '%s\n' 'get RFC #8609' 'get 8609 #2 of the list' 'get 8609 #8610 #8611' >signs.txt
HOME=$PWD expect 0 signs peer --batch \~/signs.txt "${asked[@]}"
has signs.err "'#8610 #8611' was treated as a comment"
has_not signs.err 'of the list'

# A peer that the server still lists does not answer.
start_peer c
c=$at
offer c 1
kill -KILL "${pid[c]}"
ended c 137
expect 1 silent get all "${asked[@]}"
has silent.err "no response from $c (connection refused)" 'some RFCs may be missing as a result'
expect 1 told get all -v "${asked[@]}"
has told.err "cannot fetch the index from $c: connection refused"
expect 1 script peer -c 'get all; status' "${asked[@]}"
has script.log 'registered: yes'
expect 1 named get all from "$c" "${asked[@]}"
has named.err "no response from $c"
expect 0 known get 8609 "${asked[@]}"

# A word at a wrong place leads to the line that works.
expect 2 number 8609-8611
has number.err '  try: p2pdi get 8609-8611'
expect 2 'help' hlep
has help.err '  try: p2pdi help'
expect 2 words tcp keepalive
has words.err '  try: p2pdi search tcp keepalive,'
expect 2 quoted "what's" 'a;b' -q
has quoted.err "p2pdi search 'what'\\''s' 'a;b' ("
expect 2 either serch cache
has either.err '  try: p2pdi search'
has_not either.err 'search serch'
expect 2 option --josn
has option.err '  try: p2pdi --help'
expect 2 verb pquery
has verb.err "  try: p2pdi peer -c pquery"
expect 6 no_file peer 'get 8609; status'
has no_file.err "  try: p2pdi peer -c 'get 8609; status'"
expect 6 server peer rs.example.org
has server.err '  try: p2pdi peer --rs rs.example.org'
if script -qec true /dev/null </dev/null >/dev/null 2>&1; then # there is a pseudo-terminal
    printf 'stats\nstatus\nquit\n' |
        script -qec "'$P2PDI' peer --batch ${asked[*]}" /dev/null >typed.log
    has typed.log '  try: status' 'registered: no'
fi
expect 0 version VERSION
expect 0 shell completion /bin/bash

# Behind a flag, "on" or "no" may begin a query, or name a file.
document words.rfcs 8609
echo 'An on path attacker reads the packets.' >>words.rfcs/rfc8609.txt
expect 0 query search --json on path attacker --share words.rfcs
expect 2 value search attacker --quiet no --share words.rfcs
has value.err --quiet=no
echo 'This file cites nothing.' >no
expect 0 file check --json no --share words.rfcs
