#!/bin/bash
# A signal arrives while a document waits for the disk. The event `complete` follows that document, and counts it.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"

needs_linux fdatasync
cc -D_GNU_SOURCE -shared -fPIC -o held_disk.so "$here/../helpers/preload/held_disk.c"
offering b 8601
ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 LD_PRELOAD="$work/held_disk.so ${LD_PRELOAD-}" start_peer a
say a 'get 8601'
eventually test -e held
kill "${pid[a]}"
: >released
event a complete
[[ $(field files) == 1 ]] || fail "the document is not counted: $line"
has a.log '"event":"done"'
event a left
ended a 143
cmp {a,b}.rfcs/rfc8601.txt
