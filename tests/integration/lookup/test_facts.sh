#!/bin/bash
# ls, get and read on an empty machine: years, successors, series, references and errata come from the peers.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# memo DIR NUMBER LINE...
memo() {
    mkdir -p "$1"
    printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $2" '' '' \
        "       Memo $2" '' '1.  Birds' '' '   They are dry.' '' "${@:3}" >"$1/rfc$2.txt"
}
cites() { printf '   [RFC%s]    Bird, A., "Memo", RFC %s, June 2001.\n' "$1" "$1"; }
# tells TEXT NAME ARGUMENT...: runs p2pdi, which prints the text.
tells() {
    expect 0 "${@:2}"
    grep -qF -- "$1" "$2.log" "$2.err" || fail "p2pdi ${*:3}: does not say: $1"
}

memo a.rfcs 10 '2.  Normative References' '' "$(cites 30)" '' '3.  Informative References' '' "$(cites 40)"
memo a.rfcs 20 '2.  Normative References' '' "$(cites 99)"
memo b.rfcs 30 '2.  Normative References' '' "$(cites 20)"
memo b.rfcs 40
cat >b.rfcs/rfc-index.txt <<'END'
                             RFC INDEX
                           -------------

(CREATED ON: 01/02/2020.)

                                RFC INDEX
                                ---------

10 Pigeon Post. A. Bird. June 2001. (Format: TXT) (Obsoleted by RFC20)
     (Status: PROPOSED STANDARD) (DOI: 10.17487/RFC10)

20 Pigeon Post, Revised. A. Bird. May 2005. (Format: TXT) (Obsoletes RFC10)
     (Status: INTERNET STANDARD) (DOI: 10.17487/RFC20)

30 Lofts. A. Bird. May 1999. (Format: TXT) (Also BCP7) (Status: BEST
     CURRENT PRACTICE) (DOI: 10.17487/RFC30)

40 Seeds. A. Bird. May 1999. (Format: TXT) (Also BCP7) (Status: BEST
     CURRENT PRACTICE) (DOI: 10.17487/RFC40)

END
printf '[{"errata_id":"7","doc-id":"RFC10","errata_status_code":"Verified","orig_text":"are dry","correct_text":"are \\u001b wet"}]' >b.rfcs/errata.json
start_rs rs
start_peer a
offer a 2
indexed "$at"
start_peer b --search=no
offer b 2
far=(--rs "$rs")
get=(get --rs "$rs" --listen 127.0.0.1:0)

tells '2001  PS      [obsolete, see 20] Memo 10' list ls "${far[@]}"
has list.log '2005  STD     Memo 20'
has_not list.err 'p2pdi search'
tells 'p2pdi search' titles ls memo "${far[@]}"
tells '"year":2001,"status":"Proposed Standard","obsolete":true' json ls 10 --json "${far[@]}"

tells '!! Erratum 7: Verified' text read 10#1 "${far[@]}"
has text.log '1.  Birds' '   They are dry.'
has_not text.log $'\033' 'Normative'
has text.err 'In force in its place: RFC 20'
expect 4 nobody read 99 "${far[@]}"
has nobody.err 'no reachable peer'
[[ ! -e rfcs ]] || fail 'a library was made'

tells 'RFC 10 is obsolete' old "${get[@]}" 10 --share one
has old.err 'p2pdi get 20'
tells '"rfc":10,"current":[20]' old_json "${get[@]}" 10 --share one --json
tells '[obsolete, see 20]' own_text ls 10 --share one "${far[@]}"
held() { [[ $(cd "$1" && echo rfc*.txt) == "$2" ]] || fail "$1 has $(ls "$1")"; }
held one rfc10.txt
compgen -G "home/p2pdi/*/search.db" && fail 'get has indexed the texts'
expect 0 series "${get[@]}" 20 bcp7 --share two
held two 'rfc20.txt rfc30.txt rfc40.txt'
has series.err 'BCP 7 is RFC 30, 40'
expect 4 no_series "${get[@]}" STD 7 --share three
has no_series.err 'no information found for STD 7'
expect 0 normative "${get[@]}" 10 --with-references --share four
held four 'rfc10.txt rfc30.txt' # one step deep
expect 0 all "${get[@]}" 10 --with-references=all --share four
held four 'rfc10.txt rfc30.txt rfc40.txt'
expect 1 lacking "${get[@]}" 20 --with-references --share four
expect 2 wrong "${get[@]}" 20 --with-references=some --share four

# A silent peer is not waited for, unless the others lack the text.
freeze "${pid[a]}"
start slow read 10 --json --trace "${far[@]}"
says slow.err ' 404 '
with_factor 4 expect 0 silent read 30 "${far[@]}"
has silent.log 'Memo 30'
has silent.err 'did not respond in time'
kill -CONT "${pid[a]}"
event slow text
ended slow 0
for name in a b; do
    say $name quit
    ended $name 0
done
