#!/bin/bash
# `p2pdi mcp` on an empty machine: with a key, with --trust, and which peers hear the words of a search.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"

pigeons b.rfcs
signer librarian
sign b.rfcs
document b.rfcs 30 # is not signed
expect 0 key key new --key key
start_rs rs --key key
start_peer b --key key
offer b 3
# With a key, the peer has no pages that `indexed` could ask.
is_searchable() {
    "$P2PDI" search ribbon --rs "$rs" --key key --state "$work/probe.state" >probe.log 2>probe.err &&
        ! contains probe.err 'still indexing'
}
eventually is_searchable

start far mcp --rs "$rs" --key key --state "$work/far.state"
call far search '{"query":"rfc 10 capsule"}' 'OBSOLETE' '10#2 Capsules' 'RFC 20#3'
call far search '{"query":"ribbon","current":true}' '20#3 Capsules' 'errata in this section: 7 (technical)'
has_not reply.log '# RFC 10' 'UNCHECKED'
call far read '{"rfc":20,"section":"3"}' 'Internet Standard, 2005' 'right leg'
call far info '{"rfc":10}' '2 Capsules -> 20#3'
call far requirements '{"rfc":20,"section":"3"}' 'MUST tie' 'erratum 7'
ended far 0
[[ ! -e rfcs ]] || fail 'a library was made'

start stranger mcp --rs "$rs" --state "$work/stranger.state"
call stranger read '{"rfc":20}' '"isError":true' 'key'
ended stranger 0

# The signed errata are fetched, a peer's excerpt is unchecked, and a text that the list lacks is not shown.
start wary mcp --rs "$rs" --key key --trust "$signer" --state "$work/wary.state"
call wary read '{"rfc":20,"section":"3"}' 'left leg'
has_not reply.log UNCHECKED
call wary search '{"query":"ribbon"}' '20#3' 'UNCHECKED'
call wary read '{"rfc":30}' '"isError":true' 'not in the signed list'
ended wary 0

# In a signed library only what the list lacks is unchecked, until a new list names it.
cp -r b.rfcs own
start own mcp --rs "$rs" --key key --trust "$signer" --share own --state "$work/own.state"
call own read '{"rfc":20,"section":"3"}' 'right leg'
has_not reply.log 'UNCHECKED'
call own read '{"rfc":30}' 'UNCHECKED'
sign own
call own read '{"rfc":30}' 'Line 1 of document 30'
has_not reply.log 'UNCHECKED'
ended own 0

# Without a key, the peers that a server once named may be strangers. They are asked for numbers, but hear no words.
start_rs open
pigeons c.rfcs
start_peer c
offer c 2
start shy mcp --rs "$rs" --state "$work/shy.state" --trace
call shy read '{"rfc":10}' 'Birds fly home'
kill -KILL "${pid[open]}"
ended open 137
call shy read '{"rfc":20,"section":"2"}' 'They are dry' 'server is not responding'
call shy search '{"query":"albatross"}' '"isError":true'
ended shy 0
has shy.err "$at"
has_not shy.err albatross
