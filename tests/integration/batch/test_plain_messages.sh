#!/bin/bash
# Messages of scripts that must not mislead: an empty peer list, an empty download, and a key hint.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering holder 8601
here=(--rs "$rs" --listen 127.0.0.1:0 --share mine --state "$work/mine.state")

expect 0 early peer "${here[@]}" -c 'register; peers'
has early.err 'the server has not been queried yet'
expect 0 later peer "${here[@]}" -c 'pquery; peers'
has_not later.err 'has not been queried'

expect 0 first get 8601 "${here[@]}"
has first.err '1 file, '
expect 0 again get 8601 "${here[@]}"
has again.err 'nothing to download'
has_not again.err '0 files, '

expect 0 key key new --key "$work/theirs"
start_rs locked --key "$work/theirs"
expect 3 keyless peers --rs "$rs" --key none
grep -q 'run p2pdi key add$' keyless.err || fail 'the hint is missing, or asks for options such as --key none'
