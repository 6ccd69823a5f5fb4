#!/bin/bash
# No single lost packet changes what a command stores or answers (lost_packets.py).
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/torture/lib.sh
source "$here/lib.sh"

if ! unshare -rn ip tuntap add mode tun 2>/dev/null; then
    echo "this needs network namespaces and /dev/net/tun"
    exit 77
fi
# A Python thread carries the packets, and a busy machine delays it. So only a full run has the real timeouts;
# sim/test_compare_disturbed and sim/test_compare_ls check them in virtual time.
[[ -n ${FULL-} ]] || export P2PDI_TIMEOUT_FACTOR=3
export FAR_MS=${FAR_MS:-100}
result=$(unshare -rn python3 -B "$here/lost_packets.py" "$SEED" "$(full 60 1)" "$(full 5 200)") || fail 'an answer differs'
row "$result; $FAR_MS ms"
