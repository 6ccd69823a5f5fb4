#!/bin/bash
# Where downloads cannot be written the cause is told once, not for each document, and is not blamed on the
# holders; once they can, the rest comes. A limit on the size of files stands for the disk.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

command -v prlimit >/dev/null || { echo 'there is no prlimit here'; exit 77; }

offering b {8600..8619}
b=$at

start_peer a
prlimit --pid "${pid[a]}" --fsize=4000:
say a '-get all' status
event a complete
[[ $(field files) == 0 ]] || fail "stored in spite of the limit: $line"
event a status
has a.log '20 of 20 RFCs failed' 'they could not be saved locally' 'p2pdi doctor' '"why":"could not be stored here"'
[[ $(grep -c 'a download cannot be stored' a.log) == 1 ]] || fail "not told once: $(<a.err)"

# For people: what failed and why, and no holder's name in front of it.
rc=0
prlimit --fsize=4000: "$P2PDI" get 8600 --rs "$rs" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state" \
    >c.log 2>c.err </dev/null || rc=$?
((rc == 1)) || fail "without room: exit code $rc"
grep -q '^p2pdi: RFC 8600 could not be saved: [a-z]' c.err || fail "no reason: $(<c.err)"
has_not c.err "$b could not"

prlimit --pid "${pid[a]}" --fsize=unlimited:
say a 'get all' quit
event a complete
[[ $(field files) == 20 ]] || fail "with room: $line"
ended a 0
diff -r a.rfcs b.rfcs

# One unwritable file gets one error and one hint.
mkdir -p e.rfcs/rfc8600.txt
expect 1 e get 8600 8601 --rs "$rs" --listen 127.0.0.1:0 --share e.rfcs --state "$work/e.state"
has e.err '1 of 2 RFCs failed (8600): they could not be saved locally: it is a directory'
[[ $(grep -c '^p2pdi: \|try: ' e.err) == 2 ]] || fail "not one error and one hint: $(<e.err)"

# A document that does not fit keeps its reason while others are stored.
for number in {8620..8629}; do document b.rfcs "$number" 80; done
offer b 30
rc=0
prlimit --fsize=4000: "$P2PDI" get 8600 8620-8629 --down 20k --rs "$rs" --listen 127.0.0.1:0 --share d.rfcs \
    --state "$work/d.state" >d.log 2>d.err </dev/null || rc=$?
((rc == 1)) || fail "with room for some: exit code $rc"
has d.err '1 of 11 RFCs failed' 'RFC 8600 could not be saved: '
say b quit
ended b 0
