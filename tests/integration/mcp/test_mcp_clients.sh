#!/bin/bash
# Both official clients of the Model Context Protocol work with `p2pdi mcp`, in each revision that they speak.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$here/../helpers/lib_mcp.sh"

packages=$here/../../../build/mcp
if ! command -v node >/dev/null || [[ ! -f $packages/installed ]]; then
    echo 'needs Node.js 26 and some packages of npm: tests/mcp/install gets them'
    exit 77
fi
pigeons lib
start_rs rs
stall_searches --share lib
NODE_PATH=$packages/node_modules node "$here/../../mcp/clients.js" "$P2PDI" mcp --rs "$rs" --share lib
