#!/bin/bash
# `get all` gives up on a firewalled peer. While it downloads, another peer gets that peer's RFC.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna open
host ben open
host carl open
at ben nft 'table inet wall { chain arriving { type filter hook input priority 0;
    iifname eth0 ip protocol tcp ct state new reject with tcp reset; }; }'
for n in {1..100}; do document anna.rfcs "$n"; done
document ben.rfcs 8602
server rs
holder anna --up 20k --compress never
holder ben

on carl start get get all --json --rs "$rs" --share got
for _ in {1..15}; do event get 'done'; done
cp ben.rfcs/rfc8602.txt anna.rfcs
settle anna 'wait rfcs 101'
for _ in {1..10}; do event get 'done'; done
say anna 'limit up off'
ended get 0
cmp ben.rfcs/rfc8602.txt got/rfc8602.txt
