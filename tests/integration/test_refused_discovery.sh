#!/bin/bash
# Which questions and answers count when a program looks for a server: see refused_discovery.py.
# shellcheck source=tests/integration/refusals.sh
source "$(dirname "$0")/refusals.sh"
# The other machine reaches 10.8.0.0/16 only through a router, which is this one.
"${other[@]}" ip route add 10.8.0.0/16 via 10.9.0.1
P2PDI=$work/p2pdi.there steps refused_discovery.py
