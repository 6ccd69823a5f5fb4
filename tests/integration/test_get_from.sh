#!/bin/bash
# A busy holder points peers that name their port to other holders. `from`, `serial` and a single RFC have no use
# for that, and say so. They name their port all the same, so that the holder can show who asks.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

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
