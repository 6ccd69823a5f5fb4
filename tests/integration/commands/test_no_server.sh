#!/bin/bash
# If no server is specified and none is running, a message names the address that was tried.
if [[ -z ${OWN_NETWORK-} ]]; then
    unshare -rn ip link set lo up 2>/dev/null || { echo "there are no network namespaces" && exit 77; }
    OWN_NETWORK=1 exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
ip link set lo up
unset P2PDI_DEFAULT_RS # nothing listens at the real default in this namespace
start_rs rs # on another port

expect 3 get get 8601
has get.err 'none is running at 127.0.0.1:65423'
P2PDI_DISCOVER='' expect 3 peers peers
has peers.err 'tried 127.0.0.1:65423'
P2PDI_DISCOVER='' start peer peer
has peer.err 'no registration server is running at 127.0.0.1:65423'
