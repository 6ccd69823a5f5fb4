#!/bin/bash
# Directories on a full disk, on a read-only one, and files in their place: the message names the problem and a command
# that helps.
if [[ -z ${OWN_MOUNTS-} ]]; then
    export OWN_MOUNTS=yes
    unshare -rm true 2>/dev/null || { echo "there are no user namespaces here"; exit 77; }
    exec unshare -rm "$BASH" "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

mkdir full ro ok
mount -t tmpfs -o size=64k none full
head -c 100000 /dev/zero >full/fill 2>/dev/null || true
mount -t tmpfs none ro
mkdir ro/lib
document ro/lib 8609 10
: >ro/lib/rfc8610.txt
mount -o remount,bind,ro ro
touch file
start_rs rs
rest=(--rs "$rs" --listen 127.0.0.1:0)
check() {
    line=$(grep -F "\"name\":\"$1\"" doctor.log) || fail "no check of '$1'"
    [[ $(field result) == "$2" ]] || fail "not $2: $line"
    [[ $line == *"$3"* ]] || fail "no '$3': $line"
}

# full
expect 6 doctor doctor "${rest[@]}" --state ok --share full --json
check library failed "df -h full,"
check library failed ' free, which is not enough'
expect 6 full rs --listen 127.0.0.1:0 --state full
has full.err 'no space left on device' "  try: df -h full,"

# also with the records of an earlier run: SQLite needs a little space to open them
mount -t tmpfs -o size=1m none full
start before rs --listen 127.0.0.1:0 --state full --json
event before listening
kill -TERM "${pid[before]}"
ended before 143
head -c 2000000 /dev/zero >full/fill 2>/dev/null || true
expect 6 again rs --listen 127.0.0.1:0 --state full
has again.err 'no space left on device' "  try: df -h full,"
umount full

# little space is left; no file can be added
mount -t tmpfs -o size=2m none full
expect 0 doctor doctor "${rest[@]}" --state ok --share full --json
check library note "df -h full,"
umount full
mount -t tmpfs -o size=200m,nr_inodes=1 none full
expect 6 doctor doctor "${rest[@]}" --state ok --share full --json
check library failed 'no free inodes'
expect 6 doctor doctor "${rest[@]}" --state full --share ok --json
check state failed 'df -h'
umount full

# read-only
for share in ro/lib ro/none; do
    expect 6 share get 1 "${rest[@]}" --state ok --share "$share"
    has share.err "$share: read-only file system" '  try: p2pdi get --share OTHER-DIR'
done
expect 6 doctor doctor "${rest[@]}" --state ok --share ro/none --json
check library failed 'read-only file system'
# that a library can only be read is no fault
expect 0 doctor doctor "${rest[@]}" --state ok --share ro/lib --json
check library ok 'is read-only (read-only file system)'
check disk note 'tmpfs: this is an in-memory file system'
# a read-only library is served, without its empty files
expect 0 serve peer "${rest[@]}" --state ok --share ro/lib -c 'index'
has serve.err 'ro/lib: read-only file system; serving the library read-only, with downloads disabled'
has serve.log 8609
has_not serve.log 8610
expect 6 state rs --listen 127.0.0.1:0 --state ro/rs
has state.err 'cannot use state directory ro/rs: read-only file system' '  try: p2pdi rs --state OTHER-DIR'
expect 6 doctor doctor "${rest[@]}" --state ro/state --share ok --json
check state failed 'read-only file system'
check listen note 'skipped'
check server ok ''

# a file: the message has only names that the user knows, and the hint a path that exists
expect 6 place peer "${rest[@]}" --share ok --state file -c quit
has place.err 'cannot use state directory file: it exists but is not a directory' "  try: ls -ld file"
has_not place.err peer- 'cannot create'
expect 6 below peer "${rest[@]}" --share ok --state file/x/y -c quit
has below.err 'file/x/y: a component of its path is not a directory' "  try: ls -ld file"

umount full ro
