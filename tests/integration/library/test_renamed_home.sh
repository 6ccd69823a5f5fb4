#!/bin/bash
# After the home is renamed, commands find the remembered library in the new home. They guess at no other move.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

unset XDG_STATE_HOME XDG_CONFIG_HOME
start_rs rs
document source 8601
document old/rfcs 8602
mkdir old/docs users
HOME=$work/old expect 0 update update --from source --share old/docs/rfcs

echo 'a library that is gone from its directory is not replaced'
mv old/docs/{rfcs,away}
HOME=$work/old expect 0 status status
has status.log 'old/docs/rfcs) is missing or has no RFCs'
mv old/docs/{away,rfcs}

echo 'a renamed folder is no renamed home, although the home has a folder rfcs'
mv old/{docs,papers}
HOME=$work/old expect 0 status status
has status.log 'old/docs/rfcs) is missing or has no RFCs'
mv old/{papers,docs}

echo 'another home is not searched while the noted one exists'
document other/docs/rfcs 8603
mv old/{docs,papers}
HOME=$work/other expect 0 status status --state old/.local/state/p2pdi
has status.log 'old/docs/rfcs) is missing or has no RFCs'
mv old/{papers,docs}

echo 'a note of an older version is not followed until the library is found in place'
rm old/.local/state/p2pdi/user-home
mv old users/new
HOME=$work/users/new expect 0 status status
has status.log 'old/docs/rfcs) is missing or has no RFCs'
mv users/new old
HOME=$work/old expect 0 read read 8601 --rs "$rs"

echo 'a library that has moved with the home is found, and stays remembered'
mv old users/new
export HOME=$work/users/new
expect 0 read read 8601 --rs "$rs"
has_not read.err old/docs
expect 0 update update --from source --share second
expect 0 status status
has status.log 'users/new/docs/rfcs, with 1 RFC'
has_not status.log 'the remembered library'

echo 'update remembers a library in a renamed folder, and notes the new home'
mv users/new/{docs,papers}
expect 0 update update --from source --share users/new/papers/rfcs
mv users/{new,newer}
HOME=$work/users/newer expect 0 status status
has status.log 'users/newer/papers/rfcs, with 1 RFC'
