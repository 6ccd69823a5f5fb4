#!/bin/bash
# A get that brings nothing gives status 4 only if no silent peer may have the RFC. This needs a real address, because a
# peer on the loopback interface does not tell its server what it holds.
# shellcheck source=tests/integration/helpers/cable.sh
source "$(dirname "$0")/../helpers/cable.sh"

offering_both awake 8601
document asleep.rfcs 8602
start_there asleep peer --batch --json --rs "$rs" --share asleep.rfcs --state "$work/asleep.state"
event asleep library
offer asleep 1
say asleep leave register # only a repeated registration includes what the peer holds
event asleep registered
freeze "${pid[asleep]}"

with_factor 2 start held get 8602 --rs "$rs" --share held --state "$work/held.state"
with_factor 2 start mistyped get 8620 --rs "$rs" --share mistyped --state "$work/mistyped.state"
ended held 1
has held.err 'a peer that is not responding'
ended mistyped 4
