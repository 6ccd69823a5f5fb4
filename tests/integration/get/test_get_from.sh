#!/bin/bash
# A busy holder points peers that name their port to other holders. `from`, `serial` and a single RFC have no use
# for that, and say so. They name their port all the same, so that the holder can show who asks.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering holder {8601..8608}
holder=$at
expect 0 taker peer "${asked[@]}" --trace -c "rfcquery all; get 8601-8602 from $holder; get 8603-8604 serial; get 8605; get all"
# The head of the request for that document, up to the next message.
request() { awk -v rfc="$1" '/^[^ ]/ { on = 0 } $1 == "GET" && $3 == rfc { on = 1 } on' taker.err >"request.$1"; }
for row in 8601:no 8603:no 8605:no 8606:yes; do
    request "${row%:*}"
    grep -qE "Redirect:.${row#*:}" "request.${row%:*}" || fail "not $row: $(<"request.${row%:*}")"
    has "request.${row%:*}" Port:
done

echo 'get --from takes only what that peer has'
document other.rfcs 8609
start_peer other
offer other 1
for peer in 1 "$holder"; do
    rm -rf only
    expect 0 only get all --from "$peer" --rs "$rs" --share only
    [[ -e only/rfc8608.txt && ! -e only/rfc8609.txt ]] || fail "--from $peer has got: $(ls only)"
done
expect 0 alone get all --from "$holder" --share alone
[[ -e alone/rfc8608.txt ]] || fail 'an address does not work without a server'
has_not alone.err server 'cannot join'
expect 4 alone get 8609 --from "$holder" --share alone
expect 2 twice get all from 1 --from 2 --rs "$rs" --share only
has twice.err "'from' and the --from option cannot be used together"

echo 'the named peer is asked for a range, although another peer is known to have all of it'
mkdir twin.rfcs
cp holder.rfcs/rfc860[123].txt twin.rfcs
start_peer twin
twin=$at
offer twin 3
for first in '' "get 8601 from $holder;"; do
    rm -rf only
    expect 0 only peer --rs "$rs" --share only -c "rfcquery $holder; $first get 8601-8603 from $twin"
    [[ -e only/rfc8603.txt ]] || fail "the range has not come after '$first'"
done
