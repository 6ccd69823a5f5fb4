#!/bin/bash
# What a service writes into the journal: errors have a priority, and peers that come and go leave no lines.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

touch journal.err
stream=$(stat -c %d:%i journal.err)
JOURNAL_STREAM=$stream expect 2 journal peer --mirorr
has journal.err '<3>p2pdi: '
! grep -v '^<3>' journal.err || fail 'a line of the error has no priority'
JOURNAL_STREAM=$stream expect 2 elsewhere peer --mirorr
has_not elsewhere.err '<3>'

offering a 8609
start mirror mirror --rs "$rs" --listen 127.0.0.1:0 --share mirror.rfcs --state "$work/mirror.state"
says mirror.err 'that the peers offer: 1 RFC'
document b.rfcs 8610
start_peer b
offer b 1
has_not_yet mirror.err 'that the peers offer: 2 RFCs' 'peers are active'
