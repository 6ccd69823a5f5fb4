#!/bin/bash
# Each figure of an experiment's report follows from the events of its peers.
# shellcheck source=tests/integration/helpers/experiment/preload.sh
source "$(dirname "$0")/../helpers/experiment/preload.sh"
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

build_preload peers.c
mkdir logs
# Compression makes the bytes on the wire differ from those of the documents.
patience=$((5 * patience)) P2PDI_COMPRESS=always LD_PRELOAD=$preload PEER_LOGS=$work/logs \
    expect 0 printed experiment --peers 3 --files 4 --repeat 2 --up 500k --out R
python3 "$experiment/figures.py" logs R printed.log 3 4 2 500000
jq -e 'all(.runs[]; .wire_bytes < .bytes)' R/report.json >/dev/null
