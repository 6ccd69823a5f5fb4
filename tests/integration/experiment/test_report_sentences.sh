#!/bin/bash
# Each sentence of a report is true of its run, with the smallest settings and with larger ones.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

patience=$((5 * patience)) # one command makes up to ten runs
while read -r -a settings; do
    echo "${settings[*]}"
    rm -rf R
    expect 0 printed experiment "${settings[@]}" --out R </dev/null
    python3 "$(dirname "$0")/../helpers/experiment/sentences.py" R
done <<'END'
--peers 2 --files 1 --size 2k
--peers 2 --files 1 --size 2k --up 0
--peers 2 --files 1 --size 2k --up 20k --repeat 2
--peers 4 --files 12 --size 20k --up 4m
--peers 9 --files 16 --size 2k --up 0 --task best,distributed
END
