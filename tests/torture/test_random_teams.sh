#!/bin/bash
# Small teams of real programs, with every feature beside every other, give what a plain model says (teams.py).
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/torture/lib.sh
source "$here/lib.sh"

if ! command -v ssh-keygen >/dev/null; then
    echo "this needs ssh-keygen"
    exit 77
fi
# tests/released builds them. Without them all peers are of this version.
released=$here/../../build/released/p2pdi
if can_run_released "$released-1.3.0"; then released+=:$released-1.1.0:$released-1.2.0:$released-1.3.0; else released=''; fi
result=$(RELEASED=$released P2PDI_MODES=$(respecting_modes) python3 -B "$here/teams.py" "$SEED" "$(seeds "$(full 36 2000)" | wc -l)") ||
    fail "$result; SEED=N begins with team N"
row "$result; $([[ -n $released ]] && echo with || echo without) released peers"
