#!/bin/bash
# search and info, as a user meets them: with a library of one's own, beside a running peer, and on an empty machine.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# memo DIR NUMBER TITLE HEAD-LINE TEXT
memo() {
    mkdir -p "$1"
    printf '%s\n' 'Network Working Group                                        A. Bird' \
        "Request for Comments: $2                                        Loft" \
        'Category: Informational                                    June 2001' "$4" '' '' "                 $3" '' \
        '1.  Introduction' '' '   This memo is about birds.' '' '2.  Details' '' "   $5" '' \
        '3.  Normative References' '' '   [RFC40]    Bird, A., "Seeds", RFC 40, June 2001.' >"$1/rfc$2.txt"
}
# The results of the last command, without the times of the events.
results() { sed -E 's/"t":[0-9.]+,//' "$1.log"; }
# whole NAME ARGUMENT...: runs p2pdi, which must report no gap in its answer but the one in $unsearched.
whole() {
    expect 0 "$@"
    [[ $(grep -vE 'searched for:|RFCs shown may be obsolete' "$1.err") == "$unsearched" ]] || fail "p2pdi ${*:2}: wrong notes"
}
get() { curl -sS --noproxy '*' -o page -w '%{http_code}' "$@"; }

memo a.rfcs 10 'Pigeon Post' '' 'A pigeon carries one message.'
memo b.rfcs 20 'Pigeon Post, Revised' 'Obsoletes: 10' $'A pigeon carries \033[2J two "messages".'
memo a.rfcs 30 'Lofts' '' 'Lofts shelter those of the avian mail [RFC20].'
memo b.rfcs 40 'Seeds' '' 'Millet is best.'
printf '[{"errata_id":"7","doc-id":"RFC10","errata_status_code":"Verified","section":"2\\u001b[2J"}]' >a.rfcs/errata.json
mkdir all
cp a.rfcs/* b.rfcs/* all
start_rs rs
own=(--share all --rs "$rs")

expect 0 found search pigeon "${own[@]}"
[[ $(grep ^RFC found.log) == $'RFC 20  Pigeon Post, Revised\nRFC 10  Pigeon Post' ]] || fail 'the obsolete one is not last'
has found.log 'Informational, 2001; 20#1 Introduction' '20#2 Details' 'A pigeon carries one message.' 'OBSOLETE, see RFC 20'
has_not found.log $'\033'
expect 0 current search pigeon --current --json "${own[@]}"
has current.log '"event":"hit"' '"rfc":20,"title":"Pigeon Post, Revised","status":"Informational"' '"section":"2"'
has current.log '"sections":[{"section":"1","title":"Introduction"' '{"section":"2","title":"Details","text":"A pigeon carries'
has_not current.log '"rfc":10'
expect 0 sections search rfc 10 birds and messages "${own[@]}"
has sections.log 'OBSOLETE, see RFC 20' '10#1 Introduction' '10#2 Details'
has_not sections.log 'RFC 20 '
has_not sections.err 'further sections'
mkdir long
{ cat all/rfc30.txt && printf '\n%s.  More\n\n   A raven flies.\n' 4 5 6 7; } >long/rfc30.txt
for words in raven ravven; do
    expect 0 cut search rfc 30 "$words" --share long --classic
    has cut.err 'further sections may match'
done
expect 0 question search how does a raven fly rfc 30 --share long --classic
has_not question.err 'further sections'
expect 0 slip search --json pidgeon "${own[@]}"
has slip.log '"corrected":"pigeon"'
expect 0 slip_told search -q pidgeon "${own[@]}"
has slip_told.err 'searched for: pigeon'
expect 4 none search ostrich "${own[@]}"
has none.err 'nothing found for ostrich' 'searched 4 RFCs, all on this machine'
expect 2 long search "$(printf '%0300d' 1)" "${own[@]}"
for limit in 0 101; do
    expect 2 limit search pigeon -n $limit "${own[@]}"
    grep -q 'from 1 to 100\b' limit.err || fail "-n $limit: the wrong limit is named"
done
expect 2 no_words search "${own[@]}"
has no_words.err 'no search terms specified'
expect 6 missing search pigeon --share nowhere --rs "$rs"
expect 0 told info rfc10 "${own[@]}"
has told.log 'This RFC is OBSOLETE' 'RFC 20  Pigeon Post, Revised' 'June 2001' 'Normative     40' '1 verified: 7'
expect 4 unknown info 99 "${own[@]}"
expect 2 word info pigeon "${own[@]}"
expect 2 mixed info bcp14 10 "${own[@]}"
has mixed.err 'a series name such as bcp14 must be the only argument'
expect 0 alone search --json avian mail "${own[@]}"
has alone.log '"rfc":20' # only RFC 30 calls it so
expect 0 alone_info info --json 10 40 "${own[@]}"
has alone_info.log '"obsoleted_by":[20]' '"current":[20]' '"cited_by":[10,20,30]' '{"number":"2","title":"Details"}'
has_not alone_info.log '\u001b'

# Two peers hold the same documents between them, and a third cannot search.
start_peer a
offer a 2
indexed "$at"
a=$at
start_peer b --trace
offer b 2
indexed "$at"
b=$at
memo off.rfcs 50 'Ostriches' '' 'An ostrich runs.'
start_peer off --search=no --trace
offer off 1
cp -r off.rfcs fifty
unsearched=''
whole local_fifty search pigeon --share fifty --rs "$rs"
whole local_fifty_info info 40 --share fifty --rs "$rs"
unsearched='p2pdi: results may be incomplete: RFC 50 is held only by peers that do not support searching'
whole far_info info --json 10 40 --rs "$rs"
whole far search --json avian mail --rs "$rs"
diff <(results alone) <(results far) || fail 'an empty machine finds something else'
diff <(results alone_info) <(results far_info) || fail 'an empty machine knows something else'
# Only one of the two peers has "millet", and only the other one "shelter".
whole far_slip search milet shelter --rs "$rs"
has far_slip.log '40#2 Details' '30#2 Details'
has far_slip.err 'searched for: millet shelter'
whole far_told info 10 --rs "$rs"
has far_told.log 'RFC 20  Pigeon Post, Revised'
[[ ! -e rfcs ]] || fail 'a library was made'
expect 0 whole search seeds "${own[@]}"
say b status
event b status
has b.err 'q=avian%20mail'
has_not_yet b.err '"event":"status"' seeds # it has nothing that was lacking
say off status
event off status
has_not_yet off.err '"event":"status"' 'q='
compgen -G 'off.state/library-*/search.db' && fail '--search=no keeps an index'

# The commands use the library and the server of the user's peer.
whole beside search --state "$work/a.state" pigeon
has beside.log 'RFC 10 ' 'RFC 20 '

# A peer indexes what comes later.
memo a.rfcs 60 'Swifts' '' 'A swift sleeps in flight.'
for ((tries = 0; tries < patience * 10; tries++)); do
    [[ $(get "http://$a/search.json?q=sleeps+in%20fl*&limit=1") == 200 ]] && grep -q '"rfc":60' page && break
    sleep 0.1
done
has page '"gaps":[' '"rfc":60' 'A swift sleeps in flight.'
# Places lead to the page, a series to its RFCs, and a page has a search of its own.
printf '%s\n' 'RFC INDEX' '(CREATED ON: 08/21/2026.)' '' \
    '0030 Lofts. A. Bird. June 2001. (Format: TXT) (Also STD97) (Status: INTERNET STANDARD)' '' >a.rfcs/rfc-index.txt
for asked in 'search?q=10%232 read/10?section=2#section-2' 'search?q=10%23details read/10?section=details#hit' \
    'search?q=rfc+10+appendix+a read/10?section=A#appendix-A' \
    'search?q=example.org/rfc/rfc10.html%23name-details read/10#name-details' 'info/std97 search?q=std+97'; do
    [[ $(get -w '%{redirect_url}' "http://$a/${asked% *}") == "http://$a/${asked#* }" ]] || fail "$asked: no such redirect"
done
for ((tries = 0; tries < patience * 10; tries++)); do
    [[ $(get "http://$a/search?q=STD+97") == 200 ]] && grep -q 'read/30">Lofts' page && break
    sleep 0.1
done
has page 'read/30">Lofts'
[[ $(get "http://$a/read/10") == 200 ]] || fail 'no page'
has page 'name="in" value="10"'
[[ $(get "http://$a/search?in=10&q=birds+message") == 200 ]] || fail 'no search within'
has page 'read/10?section=1&' 'read/10?section=2&'
has_not page 'read/30'
[[ $(get "http://$a/search?q=sheltr+%3Cb%3E") == 200 ]] || fail 'no page for a misspelt word'
has page 'Searched for: shelter &lt;b&gt;' '<mark>shelter</mark>'
# Without propose=1, the peer corrects the word itself.
for asked in 'sheltr [[30,' 'sheltr&propose=1 "meant":"shelter"}],"scores":[]'; do
    [[ $(get "http://$a/scores.json?q=${asked% *}") == 200 ]] || fail "no scores for $asked"
    has page "${asked#* }"
done
[[ $(get "http://$a/info/10.json") == 200 ]] || fail 'no info'
has page '"title":"Pigeon Post"' '"id":7'
# While a peer still indexes, it cannot tell that nobody cites an RFC.
for ((tries = 0; tries < patience * 5; tries++)); do
    [[ $(get "http://$a/info/99.json") == 503 ]] || break
    sleep 0.2
done
for asked in 404:info/99.json 400:search.json '400:search.json?q=a&limit=0' "414:search.json?q=$(printf '%0300d' 1)"; do
    [[ $(get "http://$a/${asked#*:}") == "${asked%%:*}" ]] || fail "wrong status for $asked: $(head -c 300 page)"
done

# A silent peer is not waited for.
freeze "${pid[b]}"
with_factor 4 expect 0 silent search lofts --share a.rfcs --rs "$rs"
has silent.log 'RFC 30'
grep -qE "peers? did not respond in time: (.*, )?$b\b" silent.err || fail 'the silent peer is not named' # others may be late
kill -CONT "${pid[b]}"

# A crowd is refused, and documents are served all the same.
curl -sS --noproxy '*' -Z --parallel-immediate --parallel-max 40 -o /dev/null -w '%{http_code}\n' \
    "http://$a/search.json?q=bird&n=[1-400]" >crowd.log 2>/dev/null
has crowd.log 200 429
[[ $(get "http://$a/rfc/10.txt") == 200 ]] || fail 'no document'
for name in a b off; do
    say $name quit
    ended $name 0
done
