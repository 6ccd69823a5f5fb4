#!/bin/bash
# Lookups through a peer need few connections, round trips and bytes, and print what a local library prints.
helper=$(realpath "$(dirname "$0")/../helpers/round_trips.py")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

python3 "$helper" "$patience" write holder.rfcs
start_rs rs
start_peer holder --compress always
offer holder 160
indexed "$at"
python3 "$helper" "$patience" run holder.rfcs "${at##*:}"
