#!/bin/bash
# `sign` lists an errata.json that has a damaged entry, so that new members with --trust get the other errata.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document a.rfcs 8601
cat >a.rfcs/errata.json <<'END'
[{"errata_id":1,"doc-id":"RFC8601","errata_status_code":"Verified","notes":"Sound."}
,{"errata_id":2,"doc-id":"RFC8602","errata_status_code":"Verified","notes":"\ud83d"}
]
END
ssh-keygen -q -t ed25519 -N '' -f librarian
trust=(--trust "$(ssh-keygen -lf librarian.pub | cut -d' ' -f2)")
expect 0 sign sign --with librarian --share a.rfcs
has sign.err 'errata.json has damaged entries'

start_rs rs
start_peer a "${trust[@]}"
offer a 1
expect 0 get get all "${trust[@]}" --rs "$rs" --listen 127.0.0.1:0 --share member --state "$work/member.state"
cmp a.rfcs/errata.json member/.p2pdi/errata.json
