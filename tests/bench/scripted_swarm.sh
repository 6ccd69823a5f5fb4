#!/bin/bash
# Runs task 2 as six scripts again and again, and fails unless every peer ends with 0 and with all RFCs.
#
#     tests/bench/scripted_swarm.sh PROGRAM [RATE...]
#
# The rates are for --up: 300k, 50k and 0 by default. Each gets $RUNS runs, or ten. The peers have shares of
# unequal size, so they finish at different times. LIBRARY=~/rfcs takes real RFCs.
P2PDI=$(realpath "${1:?usage: $0 PROGRAM [RATE...]}")
shift
(($# > 0)) || set -- 300k 50k 0
[[ -z ${LIBRARY-} ]] || LIBRARY=$(realpath "$LIBRARY")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../integration/helpers/lib.sh"

mkdir all
if [[ -n ${LIBRARY-} ]]; then
    cp "$LIBRARY"/rfc86[0-5]?.txt all
else
    for n in {0..59}; do document all $((8600 + n)) $((200 + 15 * n)); done
fi
start_rs rs

for rate; do
    for ((run = 1; run <= ${RUNS:-10}; run++)); do
        began=$SECONDS
        rm -rf p?.rfcs p?.state
        for n in {0..5}; do
            mkdir "p$n.rfcs"
            cp all/rfc86"$n"?.txt "p$n.rfcs"
            "$P2PDI" peer --rs "$rs" --listen 127.0.0.1:0 --share "p$n.rfcs" --state "$work/p$n.state" --search=no \
                --up "$rate" --compress never -c 'register; wait peers 5 timeout 60; rfcquery; get all' >"p$n.log" 2>&1 &
            pid[p$n]=$!
        done
        for name in p{0..5}; do
            wait "${pid[$name]}" || fail "--up $rate, run $run: $name ended with $?"
            diff -qr -x .p2pdi all "$name.rfcs" || fail "--up $rate, run $run: $name lacks RFCs"
        done
        echo "--up $rate, run $run: all six succeeded in $((SECONDS - began)) s"
    done
done
