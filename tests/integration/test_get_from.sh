#!/bin/bash
# A busy holder points peers that name their port to other holders. `get … from … serial` has no use for
# that, so in a class it names none.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

offering holder 8601 8602
holder=$at
for i in {1..6}; do
    start_peer "pupil$i" --search=no
    offer "pupil$i" 0
done
expect 0 taker peer "${asked[@]}" --trace -c "rfcquery all; get 8601 from $holder serial; get 8602"
# The head of the request for that document, up to the next message.
request() { awk -v rfc="$1" '/^[^ ]/ { on = 0 } $1 == "GET" && $3 == rfc { on = 1 } on' taker.err >"request.$1"; }
request 8601
request 8602
has request.8601 If-Match:
has_not request.8601 Port:
has request.8602 If-Match: Port:
