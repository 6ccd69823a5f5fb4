#!/bin/bash
# Server, peer and get in one directory, as the demo and the README advise. get works with a library of its own, and with
# the peer's. A second peer cannot run there, and is told what to do.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

export P2PDI_LISTEN=127.0.0.1:0
document rfcs 90001
start rs rs --json
event rs listening
P2PDI_RS=127.0.0.1:$(field port)
export P2PDI_RS
start peer peer --share rfcs --json
event peer registered

expect 0 get get 90001 --share mine
cmp mine/rfc90001.txt rfcs/rfc90001.txt
expect 0 beside get 90001
expect 6 same peer
has same.err 'cannot use library ./rfcs' 'another p2pdi' '; or p2pdi peer --share OTHER-DIR'
kill -TERM "${pid[peer]}"
ended peer 143
