#!/bin/bash
# Which questions and answers count when a program looks for a server: see refused_discovery.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
# The other machine reaches 10.8.0.0/16 only through a router, which is this one.
"${other[@]}" ip route add 10.8.0.0/16 via 10.9.0.1
# Its own link-local address would work only after a second or two.
for host in fe80::2 fd00:9::2; do
    [[ $(ip addr show lo) != *::1* ]] || "${other[@]}" ip addr add "$host/64" dev v1 nodad
done
P2PDI=$work/p2pdi.there steps refused_discovery.py
