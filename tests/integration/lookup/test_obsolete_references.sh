#!/bin/bash
# info marks the references that are obsolete, also through a peer, but not in JSON.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

cite() { printf '   [RFC%s]    Bird, A., "Seeds", RFC %s, June 2001.\n\n' "$1" "$1"; }
for rfc in {101..120}; do
    memo a.rfcs "$rfc" Lofts '' < <(printf '2.  Normative References\n\n' && cite 10 && cite 30 &&
        printf '3.  Informative References\n\n' && cite 20)
done
memo a.rfcs 121 Lofts '' < <(printf '2.  Normative References\n\n' && for rfc in {10..60}; do cite "$rfc"; done)
{
    printf '%s\n\n' '(CREATED ON: 01/02/2020.)'
    printf '00%s Seeds. A. Bird. June 2001. (Format: TXT) %s (Status: INFORMATIONAL) (DOI: x)\n\n' \
        10 '(Obsoleted by RFC0040)' 20 '(Obsoleted by RFC0040)' 30 '(Updated by RFC0040)' 40 '(Obsoletes RFC0010, RFC0020)'
} >a.rfcs/rfc-index.txt
start_rs rs
expect 0 own info 101-120 --share a.rfcs --rs "$rs"
expect 0 long info 121 --share a.rfcs --rs "$rs"
has long.log 'Normative     51 RFCs (2 obsolete); the newest are 41,'
expect 0 json info 101 --json --share a.rfcs --rs "$rs"
has json.log '"normative":[10,30]'

start_peer a
offer a 21
indexed "$at"
mkdir empty
expect 0 far info 101-120 --share empty --rs "$rs" --trace
has far.err 'GET /holdings.json'
has_not far.err 'GET /cards.json'
# The holdings suffice even if the peer has no text that the library lacks.
mkdir texts
cp a.rfcs/rfc1*.txt texts
expect 0 same info 101-120 --share texts --rs "$rs" --trace
has_not same.err 'GET /cards.json'
# A draft's references stay on this machine if the index lists them, even without errata.json.
cp a.rfcs/rfc101.txt draft-a-loft-01.txt
expect 0 draft info draft-a-loft-01.txt --share a.rfcs --rs "$rs" --trace
has draft.log 'Normative     10 (obsolete), 30'
has_not draft.err 'GET /'
say a quit
ended a 0

# The holder has no index, and the peer with the index does not search.
mkdir b.rfcs c.rfcs
cp a.rfcs/rfc1*.txt b.rfcs
cp a.rfcs/rfc-index.txt c.rfcs
start_peer b
offer b 21
indexed "$at"
start_peer c --search=no
offer c 0
expect 0 split info 101-120 --share empty --rs "$rs" --trace
(($(grep -c 'GET /notes' split.err) < 20)) || fail "the notes are requested one by one; see split.err"
say b quit
say c quit
ended b 0
ended c 0

# The texts are newer than the index, which is in the other library.
expect 0 remember update --from a.rfcs --share remembered 121
mkdir project
cp -r b.rfcs project/rfcs
(cd project && expect 0 "$work/second" info 101-120 --rs "$rs")

for name in own far same split second; do
    for row in 'Normative     10 (obsolete), 30' 'Informative   20 (obsolete)'; do
        [[ $(grep -cxF "$row" $name.log) == 20 ]] || fail "$name: not every RFC has '$row': $(cat $name.log)"
    done
done
