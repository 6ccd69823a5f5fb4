#!/bin/bash
# One of a mirror's servers always answers later than the other. The mirror still keeps a long poll open at each, and so
# hears of a new peer at once.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
offering anna 8601
near=$rs
start_rs far
coproc proxy { exec "$BUILD/tests/torture/tool_proxy" "${rs##*:}" --delay 150; }
read -r -t "$patience" -u "${proxy[0]}" _ port || fail 'the proxy does not start'
far=127.0.0.1:$port

has_polled() { awk -v rs="$1" '$1 == "->" { to = $2 } to == rs && $1 == "Wait:" { n++ } END { exit !n }' mirror.err; }

start_peer mirror -v --trace --rs "$near,$far"
say mirror register sync
event mirror 'done'
eventually has_polled "$near"
eventually has_polled "$far"

document ben.rfcs 8602
start_peer ben
offer ben 1
event mirror 'done'
[[ $(field rfc) == 8602 ]] || fail "another document: $line"
