#!/bin/bash
# Peers and the RS answer over HTTP as RFC 9110 and 9112 say.
http=$(dirname "$(realpath "$0")")/../helpers/http.py
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document b.rfcs 8609
document b.rfcs 8610
touch -d 2100-01-01 b.rfcs/rfc8610.txt # no answer names a time that is to come
start_rs rs
start_peer b
offer b 2
python3 "$http" "$at/rfc/8609.txt" "$at/rfc/8610.txt" "$at/" "$at/index.json" "$rs/" "$rs/peers.json"
