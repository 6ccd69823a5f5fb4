#!/bin/bash
# rfc-index.txt and errata.json travel with `get all` and `sync`, and the newest whole edition wins.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# index DATE TITLE: an index with that title for RFC 8601.
index() {
    printf '\n   (CREATED ON: %s.)\n\n' "$1"
    printf '%s A. Author. May 2019. (Format: TXT) (Status:\n     INFORMATIONAL) (DOI: 10.17487/RFC1)\n\n' \
        '2024 Payslip.' "8601 $2."
}
errata() { printf '[{"errata_id":"1","doc-id":"RFC8601","update_date":"%s 10:00:00"}]\n' "$1"; }
get_all() { expect 0 get get all --rs "$rs" --share a.rfcs --state "$work/a.state" --trace; }
# shows TITLE: waits until the peer at $at lists it.
shows() {
    local tries
    for ((tries = 0; tries < patience * 10; tries++)); do
        exec 9<>"/dev/tcp/${at%:*}/${at#*:}"
        printf 'GET RFC-Index P2P-DI/1.0\r\nScope: own\r\nConnection: close\r\n\r\n' >&9
        cat <&9 >own.log
        grep -qF "$1" own.log && return
        sleep 0.1
    done
    fail "$at does not show '$1'"
}

mkdir a.rfcs b.rfcs
index 01/02/2020 'Second Title' >b.rfcs/rfc-index.txt
errata 2020-01-02 >b.rfcs/errata.json
index 01/01/2020 'First Title' | grep -v Payslip | tee own >a.rfcs/rfc-index.txt
echo 'what I earn' >a.rfcs/2024_payslip.txt
printf '%2000s\n' '' >>b.rfcs/errata.json # so that compressing pays
document b.rfcs 8601
start_rs rs
start_peer b --compress always
offer b 1
holder=$at

expect 0 get get 8601 --rs "$rs" --share a.rfcs --state "$work/a.state"
[[ ! -e a.rfcs/.p2pdi ]] || fail "a get of one RFC has brought companions"
get_all
cmp b.rfcs/rfc-index.txt a.rfcs/.p2pdi/rfc-index.txt
cmp b.rfcs/errata.json a.rfcs/.p2pdi/errata.json
cmp own a.rfcs/rfc-index.txt
grep -A4 "SHA-256: $(sha256sum <b.rfcs/errata.json | cut -c-64)" get.err >answer.log
has answer.log 'Content-Encoding: zstd'

# What is cut off, from the future, a link or something else is not offered.
index 01/03/2020 Cut | head -c -20 >cut_off
{
    index 01/03/2024 'Without the Last Years'
    printf '%s Old. A. Author. May 1999. (Status: UNKNOWN) (DOI: 10.17487/RFC1)\n\n' {9000..9999}
} >cut_between
index 01/01/2999 Future >future
index 01/04/2020 Linked >linked
mkdir c.rfcs
document c.rfcs 8601
for bad in 'cp cut_off' 'cp cut_between' 'cp future' 'ln -sf ../linked'; do
    $bad c.rfcs/rfc-index.txt
    echo '{"password": "secret"}' >c.rfcs/errata.json
    expect 0 review library --share c.rfcs
    grep -qE 'rfc-index.txt: (it is |cannot read the file: )' review.log || fail 'review.log does not name rfc-index.txt'
    has review.log 'errata.json: it does not appear to be'
    start_peer c
    shows 8601
    has_not own.log Companions
    say c quit
    ended c 0
done

# The received index gives titles, but confirms no number. A newer one comes by itself, and is passed on.
start_peer a
shows 'Second Title'
has own.log 'Companions: rfc-index.txt 1577923200 2, errata.json 1577959200 1'
has_not own.log 2024
say a sync
index 01/05/2020 'Third Title' >new && mv new b.rfcs/rfc-index.txt
shows 'Third Title'
cmp b.rfcs/rfc-index.txt a.rfcs/.p2pdi/rfc-index.txt
say a quit
ended a 0

# An older edition does not come back.
cp b.rfcs/rfc-index.txt third
index 01/02/2020 'Second Title' >b.rfcs/rfc-index.txt
at=$holder shows 'Second Title'
get_all
cmp third a.rfcs/.p2pdi/rfc-index.txt

# New errata change no row, and yet they end a long poll.
version=$(sed -n 's/^Index-Version: //p' own.log)
exec 9<>"/dev/tcp/${holder%:*}/${holder#*:}"
printf 'GET RFC-Index P2P-DI/1.0\r\nScope: own\r\nSince: %s\nWait: 60\r\nConnection: close\r\n\r\n' "$version" >&9
for day in {10..29}; do # the peer may read the request only after the first change
    errata "2020-01-$day" >new && mv new b.rfcs/errata.json
    ! read -r -t 2 -u 9 status || break
done
[[ $status == *' 304 '* ]] || fail "the long poll goes on"
