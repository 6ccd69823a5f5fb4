#!/bin/bash
# `p2pdi mcp` downloads a text only once, but never shows one that was replaced or that the signed list rejects.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"

# shows NAME TOOL ARGUMENTS TEXT: does the answer have the text?
shows() {
    call "$1" "$2" "$3" '"id":1'
    contains reply.log "$4"
}

# count_downloads: prints how often the trace of `assistant` has the last paragraph of RFC 20.
count_downloads() { grep -c 'take route 300,' assistant.err; }

pigeons b.rfcs
signer librarian
sign b.rfcs
start_rs rs
start_peer b
offer b 2
indexed "$at"

start assistant mcp --rs "$rs" --state "$work/assistant.state" --trace
for page in 1 2 3; do
    call assistant read "{\"rfc\":20,\"page\":$page}" "Page $page of"
done
call assistant diff '{"rfc":10,"section":"2"}' '20#3'
ended assistant 0
[[ $(count_downloads) == 1 ]] || fail "RFC 20 was downloaded $(count_downloads) times"

start plain mcp --rs "$rs" --state "$work/plain.state"
start wary mcp --rs "$rs" --trust "$signer" --state "$work/wary.state"
for name in plain wary; do
    call "$name" read '{"rfc":20,"section":"3"}' 'three grams'
    call "$name" diff '{"rfc":10,"section":"2"}' '20#3'
done

# The new text has the same size.
sed -i 's/three grams/seven grams/' b.rfcs/rfc20.txt
eventually shows plain read '{"rfc":20,"section":"3"}' 'seven grams'
call plain diff '{"rfc":10,"section":"2"}' '{+seven+}'
call wary read '{"rfc":20,"section":"3"}' '"isError":true'

# A new list has the new text. Then the holder offers the old one again, which is still in the cache.
sign b.rfcs
eventually shows wary read '{"rfc":20,"section":"3"}' 'seven grams'
sed -i 's/seven grams/three grams/' b.rfcs/rfc20.txt
eventually shows plain read '{"rfc":20,"section":"3"}' 'three grams'
call wary read '{"rfc":20,"section":"3"}' '"isError":true'
ended plain 0
ended wary 0
