#!/bin/bash
# A text that looks cut waits for a holder that is late. A holder that stays silent is named.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering whole 8609
late=$at
mkdir cut.rfcs
head -c 1500 whole.rfcs/rfc8609.txt >cut.rfcs/rfc8609.txt
touch -d 2020-01-01 cut.rfcs/rfc8609.txt # without leases a new, cut file waits
start_peer cut
offer cut 1
freeze "${pid[whole]}"

with_factor 1 expect 0 silent get 8609 "${asked[@]}" --share b.rfcs
has silent.err 'local copy of RFC 8609 looks truncated' "$late"

with_factor 5 start get get 8609 "${asked[@]}" --json
event get 'done'
kill -CONT "${pid[whole]}"
ended get 0
cmp {whole,a}.rfcs/rfc8609.txt
