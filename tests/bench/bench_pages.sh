#!/bin/bash
# Checks the page of every RFC: that it has all of the text, and that its links find their anchors.
#
#   bench_pages.sh [-v]
#
# LIBRARY names a directory with the RFCs. -v prints each fault.
set -eu
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
need python3 taskset
need_library

describe
docs=$LIBRARY
start_peer "0-$(($(nproc) - 1))" "$(find "$docs" -name 'rfc[0-9]*.txt' | wc -l)" '' --search=no
"$here/bench_pages.py" "$@" "$peer_port" "$docs"
