#!/bin/bash
# The pages in a real browser: one can search, read and follow links, nothing is wider than the window, and axe-core
# finds no serious fault.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"

packages=$here/../../../build/browser
if ! chromium=$(command -v chromium || command -v chromium-browser) || ! command -v node >/dev/null ||
    [[ ! -f $packages/installed ]]; then
    echo 'needs Chromium, Node.js and two packages of npm: tests/browser/install gets them'
    exit 77
fi
two_libraries
# The path of the browser's socket must be short.
NODE_PATH=$packages/node_modules TMPDIR=/tmp node "$here/../../browser/pages.js" "$chromium" "$a" "$rs"
