#!/bin/bash
# A script that fails names its own line and the reason, shows the file in question first, and keeps its directory.
set -euo pipefail
lib=$(realpath "$(dirname "$0")/../integration/helpers/lib.sh")
TMPDIR=$(mktemp -d)
export TMPDIR P2PDI=false
failures=0

# fails COMMAND PATTERN: runs the command as line 4 of a script.
fails() {
    local out
    printf 'source %q\necho other >a.log; echo what came >b.log\nstep() { has b.log wanted; }\n%s\n' "$lib" "$1" >"$TMPDIR/test_x.sh"
    # shellcheck disable=SC2053 # a pattern
    if out=$(bash "$TMPDIR/test_x.sh" 2>&1) || [[ $out != $2 || ! -e ${out##*it ran in }/a.log ]]; then
        printf 'FAILED: %s\nexpected: %s\ngot: %s\n' "$1" "$2" "$out"
        failures=$((failures + 1))
    fi
}

fails step "FAILED: test_x.sh:4: b.log does not say 'wanted'*test_x.sh:3: step()*--- b.log?what came?--- a.log*"
fails 'grep -q wanted a.log' 'FAILED: test_x.sh:4: status 1 of grep -q wanted a.log*'
fails 'expect 0 run status' 'FAILED: test_x.sh:4: p2pdi status: exit code 1, not 0*--- run.err*--- a.log*'
# shellcheck disable=SC2016 # the script expands it
fails 'line={}; port=$(field port)' "FAILED: test_x.sh:4: no 'port' in {}*"

((failures == 0)) || exit 1
rm -rf "$TMPDIR"
