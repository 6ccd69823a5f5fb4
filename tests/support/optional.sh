#!/bin/bash
# Programs that only some tests need may be missing (contrib/deps --optional). A test that runs one is skipped, whether a
# script, a C program or p2pdi runs it. The runner and tests/integration/helpers/lib.sh source this.

[[ -n ${OPTIONAL_PROGRAMS-} ]] || OPTIONAL_PROGRAMS=$("${BASH_SOURCE[0]%/*}/../../contrib/deps" --optional)
export OPTIONAL_PROGRAMS

# trap_missing_programs DIR: puts a script on the PATH for each missing program. That script writes the reason for
# the skip into DIR/reason, and sends TERM to this shell, so that the test does not wait for a result.
trap_missing_programs() {
    local dir=$1 name
    for name in $OPTIONAL_PROGRAMS; do
        command -v "$name" >/dev/null && continue
        [[ -d $dir ]] || { mkdir "$dir" && PATH=$PATH:$dir; }
        printf '#!/bin/sh\necho "%s is not installed" >>%q\nkill %d\nexit 127\n' "$name" "$dir/reason" "$BASHPID" >"$dir/$name"
        chmod +x "$dir/$name"
    done
}
