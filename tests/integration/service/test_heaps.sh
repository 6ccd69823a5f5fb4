#!/bin/bash
# A peer has a heap for each thread, unless its addresses are limited. A server has one. See unit/common/test_heap.c.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

needs_linux 'a heap for each thread'
if [[ ${VARIANT-release} != release || "$(getconf LONG_BIT) $(ulimit -v) $(ulimit -d)" != '64 unlimited unlimited' ]] ||
    ! getconf GNU_LIBC_VERSION >/dev/null; then
    echo "it needs the heap of glibc, 64 bits, and no limit for memory"
    exit 77
fi

# has_many_heaps NAME: each further heap reserves 64 MB of addresses, most of which cannot be accessed yet.
has_many_heaps() {
    local range access
    while read -r range access _; do
        [[ $access == ---p ]] && ((16#${range#*-} - 16#${range%-*} > 32 << 20)) && return 0
    done <"/proc/${pid[$1]}/maps"
    return 1
}

offering free 8600
has_many_heaps free || fail "the threads of a peer share one heap"
! has_many_heaps rs || fail "a server has several heaps"

ulimit -v 500000
start_peer limited --workers 4
say limited 'get 8600'
event limited complete
cmp {free,limited}.rfcs/rfc8600.txt
! has_many_heaps limited || fail "a peer spends its limited addresses on heaps"
