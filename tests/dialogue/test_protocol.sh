#!/bin/bash
# The program answers as the dialogues of docs/PROTOCOL.md and more.md say.
set -euo pipefail
# The server tries the ports that the dialogues name, and another test's peer may have drawn one of them.
if [[ -z ${OWN_NETWORK-} ]] && unshare -rn ip link set lo up 2>/dev/null; then
    OWN_NETWORK=1 exec unshare -rn "$BASH" "$0"
fi
[[ -z ${OWN_NETWORK-} ]] || ip link set lo up

top=$(cd "$(dirname "$0")/../.." && pwd)
python3 "$top/tests/dialogue/play.py" "$top/docs/PROTOCOL.md"
python3 "$top/tests/dialogue/play.py" "$top/tests/dialogue/more.md"
