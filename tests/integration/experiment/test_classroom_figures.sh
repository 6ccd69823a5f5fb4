#!/bin/bash
# Each figure of a class's report follows from the events of its peers. The two guests need tunnels to each other.
# shellcheck source=tests/integration/helpers/experiment/preload.sh
source "$(dirname "$0")/../helpers/experiment/preload.sh"
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"

build_preload peers.c
host anna firewall
host ben firewall
shape 20mbit hub
firewall hub 20001
mkdir logs
logged() { LD_PRELOAD=$preload PEER_LOGS=$work/logs "$@"; }

logged start leader experiment --machines 3 --peers 4 --files 3 --listen :20001 --out R
join=$(timeout "$patience" grep -m 1 -o "$hub:20001/.*" <&"${out[leader]}")
for name in anna ben; do logged on $name start $name experiment --join "$join"; done
for name in leader anna ben; do patience=$((5 * patience)) ended $name 0; done
python3 "$experiment/figures.py" logs R leader.log 4 3 1 0

echo 'only the command line chooses the port'
P2PDI_LISTEN=:1234 lead hub --machines 2 --peers 2 --files 1
[[ $join != *:1234/* ]] || fail "$join"
expect 2 usage experiment --listen :20001
