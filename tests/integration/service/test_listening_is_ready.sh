#!/bin/bash
# Once a peer has said that it listens, `top` finds it, however long its socket took to make. No event comes before that one.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"

slowly=(-D -o /dev/null -e trace=listen -e inject=listen:delay_enter=1000000)
strace "${slowly[@]}" true 2>/dev/null || { echo 'strace cannot delay calls here'; exit 77; }

document a.rfcs 8601
signer librarian
sign a.rfcs
start_rs rs --state "$work/state"
peer=("$P2PDI" peer --batch --json --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/state" --trust "$signer")
# LeakSanitizer cannot work on a process that is watched.
ASAN_OPTIONS="${ASAN_OPTIONS-}:detect_leaks=0" P2PDI=strace start a "${slowly[@]}" "${peer[@]}"
event a listening
(($(wc -l <a.log) == 1)) || fail 'another event came first'
expect 0 top top --state "$work/state" --json
has top.log '"kind":"rs"' '"kind":"peer"'
event a list
ended a 0
