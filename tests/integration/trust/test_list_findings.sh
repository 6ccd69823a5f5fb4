#!/bin/bash
# What the commands say when a request or a library does not agree with the signed list.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

signer librarian
document a.rfcs 8601
sign a.rfcs
cp -r a.rfcs first
for n in 8602 8603; do document a.rfcs $n; done
start_rs rs
start_peer a
offer a 3
member=(--rs "$rs" --trust "$signer" --share mine --state "$work/member.state")

# A range fails if none of it is signed, and succeeds with its signed part.
expect 4 range get 8602-8603 "${member[@]}"
has range.err 'cannot download RFCs 8602-8603' 'not on the signed list' --unlisted
has_not range.err 'already has'
for _ in first again; do expect 0 range get 8601-8603 "${member[@]}"; done

# A lookup receives a newer list. The library has not been rolled back, so no command warns.
sign a.rfcs
can_read() { "$P2PDI" read 8602 "${member[@]}" >read.log 2>read.err; }
eventually can_read
cmp first/SHA256SUMS mine/SHA256SUMS
for command in status 'search document' 'get all'; do
    # shellcheck disable=SC2086
    expect 0 later $command "${member[@]}"
    has_not later.err rejected
done
cp first/SHA256SUMS* mine
expect 0 rollback status "${member[@]}"
has rollback.err 'rejected SHA256SUMS: it is older'

# A damaged RFC is not a file that awaits signing, but a new edition of the index is.
index 01/02/2020 Title >first/rfc-index.txt
document first 8604
sign first
sed -i 's/Line 30 /Lime 30 /' first/rfc8601.txt
update() { expect 0 update update "$@" --share copy --state "$work/copy.state" --search=no; }
update --from first
has update.err '1 file differs from the signed list' 'it: rfc8601.txt' 'p2pdi update NUMBER'
has_not update.err 'not signed yet' 'p2pdi sign'
index 01/03/2020 Title >a.rfcs/rfc-index.txt
rm a.rfcs/SHA256SUMS*
update 8601 --from a.rfcs
has update.err '1 file is not signed yet' 'it: rfc-index.txt'
has_not update.err 'differs from the signed list'
