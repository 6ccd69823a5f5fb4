#!/bin/bash
# The user is told once if the disk refuses every sync. The doctor finds that, and a sync that fails.
# An update fails if it cannot sync a file or the directory.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

strace -f -o /dev/null -e inject=syncfs:error=EIO true 2>/dev/null || { echo 'strace cannot make calls fail here'; exit 77; }

calls=fsync,fdatasync,syncfs
# on_disk ERROR CODE NAME ARGUMENT...: like expect, while each of the $calls ends with that error.
on_disk() {
    local error=$1 want=$2 name=$3 rc=0
    shift 3
    # LeakSanitizer cannot work on a process that is watched.
    ASAN_OPTIONS="${ASAN_OPTIONS-}:detect_leaks=0" timeout "$patience" \
        strace -f -o /dev/null -e "trace=$calls" -e "inject=$calls:error=$error" \
        "$P2PDI" "$@" "${asked[@]}" >"$name.log" 2>"$name.err" </dev/null || rc=$?
    ((rc == want)) || fail "p2pdi $* with $error: exit code $rc, not $want"
}

offering b 8600 8601 8602
for error in ENOSYS EINVAL; do
    rm -rf a.rfcs
    on_disk "$error" 0 get get all
    diff -r a.rfcs b.rfcs
    [[ $(grep -c 'power failure' get.err) == 1 ]] || fail "not told once with $error"
    on_disk "$error" 0 doctor doctor
    has doctor.log 'power failure'
done
on_disk EIO 6 doctor doctor
has doctor.log 'a.rfcs cannot be written to'
expect 0 doctor doctor "${asked[@]}"
has_not doctor.log 'power failure'

# The first update creates the hidden directories, so that the later ones sync only documents and the library.
asked=(--from b.rfcs --share updated.rfcs --search=no)
expect 0 update update 8600 "${asked[@]}"
calls=fdatasync on_disk EIO 6 update update
[[ ! -e updated.rfcs/rfc8601.txt ]] || fail "the update has installed a file that could not be synced"
calls=fsync on_disk EIO 6 update update
has update.err 'cannot store files in'
has_not update.log 8601
say b quit
ended b 0
