#!/bin/bash
# A companion comes from a fast holder, even if that holder starts after a slow one has begun to send.
# The latecomer's newer signed list does not make the get fail.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"

document slow.rfcs 8601 5
cp -r slow.rfcs get.rfcs
cp -r slow.rfcs trusting.rfcs
cp -r slow.rfcs mirror.rfcs
head -c 900000 /dev/urandom | base64 -w 1000 | awk '
    { printf "%s{\"errata_id\":\"%d\",\"doc-id\":\"RFC8601\",", NR == 1 ? "[" : ",", NR }
    { printf "\"update_date\":\"2020-01-02 10:00:00\",\"notes\":\"%s\"}\n", $0 }
    END { print "]" }' >slow.rfcs/errata.json
signer librarian
sign slow.rfcs
cp -r slow.rfcs fast.rfcs
document fast.rfcs 8602 5
sign fast.rfcs
start_rs rs
start_peer slow --up 2k # needs over seven minutes
offer slow 1

start get get all --json --trace --rs "$rs" --listen 127.0.0.1:0 --share get.rfcs --state "$work/get.state"
start trusting get all --json --trace --rs "$rs" --listen 127.0.0.1:0 --share trusting.rfcs \
    --state "$work/trusting.state" --trust "$signer"
start_peer mirror --trace
say mirror register sync
says get.err 'GET Companion errata.json'
says trusting.err 'GET Companion errata.json'
says mirror.err 'GET Companion errata.json'
start_peer fast
offer fast 2

ended get 0
cmp slow.rfcs/errata.json get.rfcs/.p2pdi/errata.json
ended trusting 0
cmp slow.rfcs/errata.json trusting.rfcs/.p2pdi/errata.json
eventually cmp -s slow.rfcs/errata.json mirror.rfcs/.p2pdi/errata.json
