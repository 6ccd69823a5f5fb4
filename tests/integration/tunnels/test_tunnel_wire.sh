#!/bin/bash
# What a server and a peer promise about tunnels, whatever the other side does: see tunnel_wire.py.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/integration/helpers/campus.sh
source "$here/../helpers/campus.sh"
document rfcs 8601
python3 -I "$here/../helpers/tunnel_wire.py" "$patience"
