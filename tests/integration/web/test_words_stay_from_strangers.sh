#!/bin/bash
# Without a key, the page of a running peer sends words only to peers that a server names at that moment.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../helpers/lib_web.sh"

document a.rfcs 10
document b.rfcs 20
document c.rfcs 30
start_rs first
first=$rs
start_peer b --trace
offer b 1
start_rs second
start_peer c --trace
offer c 1
with_factor 3 start_peer a --rs "$first,$rs"
offer a 1
shows "http://$at/search?q=document" read/20
shows "http://$at/search?q=document" read/30

echo "the peers of a silent server hear nothing, though another server answers"
freeze "${pid[first]}"
# On a busy machine the second server may be late, too. Then nobody is sent the words, and the search is repeated.
reaches_c() { answers 200 "http://$at/search?q=document+alpha" && grep -q read/30 page; }
eventually reaches_c
has c.err alpha

echo "without any server the page says why it has only its own texts"
kill -KILL "${pid[second]}"
answers 200 "http://$at/search?q=document+beta"
has page read/10 'the registration server is not responding'
answers 200 "http://$at/search.json?q=document+delta"

kill -CONT "${pid[first]}"
shows "http://$at/search?q=document+gamma" read/20
ended b 0
ended c 0
has b.err gamma
has_not b.err alpha beta delta
has_not c.err beta delta
