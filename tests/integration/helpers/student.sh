#!/bin/bash
# For tests against student.py. Source it in place of lib.sh.
student_py=$(realpath "$(dirname "${BASH_SOURCE[0]}")/student.py")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
document docs 8001
document docs 8002

# student [PATTERN REPLACEMENT]...: replaces the running one. Sets $at, and $asked to the options of a new peer.
student() {
    echo "student $*"
    [[ -z ${student_pid-} ]] || { kill "$student_pid" && wait "$student_pid"; } || true
    rm -rf requests got a.state a.err
    python3 "$student_py" "$@" >requests 2>student.errors &
    student_pid=$!
    eventually test -s requests
    at=127.0.0.1:$(head -n 1 requests)
    # shellcheck disable=SC2034 # for who sources this
    asked=(--rs "$at" --listen 127.0.0.1:0 --share got --state "$work/a.state")
}
