#!/bin/bash
# If the disk fails to deliver a text, each command names that cause. read takes a peer's copy.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

strace -f -o /dev/null -e inject=syncfs:error=EIO true 2>/dev/null || { echo 'strace cannot make calls fail here'; exit 77; }

# failing RFC CODE NAME ARGUMENT...: like expect, while each read of that text fails.
failing() {
    local path=$PWD/a.rfcs/rfc$1.txt want=$2 name=$3 rc=0
    shift 3
    # LeakSanitizer cannot work on a process that is watched.
    ASAN_OPTIONS="${ASAN_OPTIONS-}:detect_leaks=0" timeout "$patience" \
        strace -f -o /dev/null -P "$path" -e trace=pread64 -e inject=pread64:error=EIO \
        "$P2PDI" "$@" --rs "$rs" --share a.rfcs --state a.state >"$name.log" 2>"$name.err" </dev/null || rc=$?
    ((rc == want)) || fail "p2pdi $*: exit code $rc, not $want"
}

offering b 8601 8602
for n in 8601 8602 8603; do document a.rfcs $n; done
expect 0 sound info 8601 --rs "$rs" --share a.rfcs --state a.state

failing 8603 6 alone read 8603
has alone.err 'cannot read RFC 8603: input/output error'
failing 8603 0 alone info -q 8603
has alone.err 'RFC 8603 in this library cannot be read'

failing 8601 0 borrowed read 8601
has borrowed.log 'Line 200 of document 8601'
has borrowed.err 'RFC 8601 in this library cannot be read'

document a.rfcs 8604
failing 8604 0 search search document
has search.log 'RFC 8603'
has search.err 'RFC 8604 could not be read: input/output error'
expect 0 again search document --rs "$rs" --share a.rfcs --state a.state
has again.log 'RFC 8604'
has_not again.err 'could not be read'

failing 8601 1 verify verify
has verify.err 'cannot read rfc8601.txt: input/output error'
has_not verify.log differs missing
say b quit
ended b 0
