#!/bin/bash
# With --trust, the signed files decide titles, successors and errata. All else is left out or marked.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home
signer librarian
start_rs rs
errata() { printf '[{"errata_id":"%s","doc-id":"RFC%s","errata_status_code":"Verified"}]' "$1" "$2"; }
plain=(--share mine --rs "$rs")
trusting=("${plain[@]}" --trust "$signer")

document mine 8601
document mine 8602
index 01/02/2020 'Signed Title' >mine/rfc-index.txt
errata 5 8602 >mine/errata.json
sign mine
expect 0 clean search document "${trusting[@]}"
has_not clean.log unchecked

# A newer index that a peer has sent counts only without --trust, whatever was read before.
mkdir -p mine/.p2pdi
index 01/03/2020 'False Title' >mine/.p2pdi/rfc-index.txt
for _ in 1 2; do
    expect 0 newer info 8601 "${plain[@]}"
    has newer.log 'False Title'
    expect 0 signed info 8601 "${trusting[@]}"
    has signed.log 'Signed Title'
    has_not signed.log Unchecked
done

# A changed text is neither quoted, nor does its first page replace another RFC.
sed -i 's/^Request for Comments: 8602.*/&\nObsoletes: 8601/; $a\   The pigeon was added later.' mine/rfc8602.txt
expect 0 believed info 8601 "${plain[@]}"
has believed.log OBSOLETE
expect 4 changed search pigeon "${trusting[@]}"
has changed.err 'RFC 8602 in this library is not shown because its hash does not match the signed list'
expect 0 in_force info 8601 "${trusting[@]}"
has_not in_force.log OBSOLETE
expect 0 changed_info info -q 8602 "${trusting[@]}"
has changed_info.err 'RFC 8602 in this library is not shown because its hash does not match the signed list'

# A text that the list does not name has a mark, although the signed index knows its RFC.
document unlisted 8602
cp mine/rfc-index.txt unlisted
sign unlisted
document unlisted 8601
expect 0 unlisted read -q --json 8601 --share unlisted --state unlisted.state --rs "$rs" --trust "$signer"
has unlisted.log '"unchecked":true'
has unlisted.err 'the text of RFC 8601 could not be verified'

# Without an index, such a text does not make a signed RFC obsolete in a list.
document no_index 8602
sign no_index
document no_index 8603
sed -i 's/^Request for Comments: 8603.*/&\nObsoletes: 8602/' no_index/rfc8603.txt
listing=(ls 8602 --json --share no_index --state no_index.state --rs "$rs")
expect 0 replaced "${listing[@]}"
has replaced.log '"obsolete":true'
expect 0 not_replaced "${listing[@]}" --trust "$signer"
has_not not_replaced.log '"obsolete":true'

# A peer's index and errata do not count against the signed ones.
document other.rfcs 8601
document other.rfcs 8603
index 01/04/2020 'False Title' | sed 's/(Format: TXT)/& (Obsoleted by RFC8603)/' >other.rfcs/rfc-index.txt
errata 9 8601 >other.rfcs/errata.json
start_peer other
offer other 2
indexed "$at"
for command in 'info 8601' 'search document' 'read 8601' 'ls 8601' 'ls --json signed'; do
    # shellcheck disable=SC2086 # several words
    expect 0 overruled $command "${trusting[@]}"
    ! grep -iE 'obsolete[^"]|"obsolete":true|False Title|Erratum 9' overruled.log overruled.err || fail "$command believes the peer"
done

expect 4 false_title ls false "${trusting[@]}"
printf '%s\n' pquery rfcquery ls |
    "$P2PDI" peer --batch --listen 127.0.0.1:0 --state batch.state "${trusting[@]}" >batch.log 2>batch.err
has batch.err 'titles of missing RFCs come from peers and are unverified'

# A machine that has only the list shows what the peer says, with a mark.
mkdir bare
cp mine/SHA256SUMS{,.sig} bare
for command in 'info 8601' 'search document' 'read 8601'; do
    # shellcheck disable=SC2086
    expect 0 bare $command --share bare --rs "$rs" --trust "$signer"
    grep -qi -e unchecked -e 'could not be verified' bare.log bare.err || fail "$command has no mark"
done
expect 0 marked ls --json --share bare --rs "$rs" --trust "$signer"
has marked.log '"unchecked":true'
expect 0 unmarked ls 8601 --json "${trusting[@]}"
has unmarked.log 'Signed Title'
has_not unmarked.log unchecked

# An index that was changed in the library is not used.
rm mine/.p2pdi/rfc-index.txt
index 01/02/2020 'False Title' >mine/rfc-index.txt
say other quit
ended other 0
expect 0 edited info 8601 "${trusting[@]}"
has edited.log 'The Test Document Number 8601'
has edited.err 'ignoring rfc-index.txt: its hash does not match the signed list'
echo ls | "$P2PDI" peer --batch --listen 127.0.0.1:0 --state batch.state "${trusting[@]}" >edited_list.log 2>edited_list.err
has edited_list.log 'The Test Document Number 8601'
expect 0 edited_status status --share mine --trust "$signer"
has edited_status.log 'no usable rfc-index.txt: its hash does not match the signed list'
