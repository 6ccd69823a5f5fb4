#!/bin/bash
# The times, limits and refusals of a leader and of a guest, with a stopped clock.
# shellcheck source=tests/integration/helpers/experiment/preload.sh
source "$(dirname "$0")/../helpers/experiment/preload.sh"
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

build_preload peers.c counting_clock.c
document rfcs 1001 20
text=$(<rfcs/rfc1001.txt)
for number in {1002..1063}; do echo "${text//1001/$number}" >"rfcs/rfc$number.txt"; done
PRELOAD=$preload python3 "$experiment/visiting.py"
PRELOAD=$preload python3 "$experiment/leading.py"
PRELOAD=$preload python3 "$experiment/repeating.py"
