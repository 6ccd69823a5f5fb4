#!/bin/bash
# Each sentence of a report is true of its run, with many peers, many documents or large ones.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

patience=$((20 * patience)) # one command makes up to five long runs
while read -r -a settings; do
    echo "${settings[*]}"
    rm -rf R
    expect 0 printed experiment "${settings[@]}" --out R </dev/null
    python3 "$(dirname "$0")/../helpers/experiment/sentences.py" R
done <<'END'
--peers 16 --files 30 --up 0
--peers 16 --files 30 --size 5k --up 2m
--peers 3 --files 400 --size 2k --up 2m
--peers 2 --files 1 --size 10m --up 0
--peers 64 --files 63 --size 2k --up 0 --task swarm
--peers 3 --files 2 --size 2k --up 5k --task worst
END
