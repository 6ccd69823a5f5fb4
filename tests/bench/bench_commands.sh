#!/bin/bash
# Times each command through each interface, locally and through a peer. LIBRARY names a directory with the RFCs, and
# OTHER may name a second program, which takes turns with this one. For the arguments, see bench_commands.py --help.
set -eu
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
need curl
need_line
need_library

describe
programs=("$(realpath "$P2PDI")")
[[ -z ${OTHER:-} ]] || programs+=("$(realpath "$OTHER")")
python3 "$here/bench_commands.py" --source "$LIBRARY" --work "$work" "$@" --programs "${programs[@]}"
