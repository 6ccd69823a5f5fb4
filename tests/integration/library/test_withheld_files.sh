#!/bin/bash
# A peer in a directory that the user has not chosen tells nobody about an unrecognised file, but its owner still finds it.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

export HOME=$work/home
unset XDG_STATE_HOME XDG_CONFIG_HOME
mkdir "$HOME"
offering holder 13 21 8603 8604

# proposal FILE NUMBER: a private text that takes the place of FILE at once.
proposal() {
    printf '%s\n' 'Acme Working Group' "Request for Comments: $2" 'Obsoletes: 8601' '' '' '            Closing the Acme Office' '' \
        '1.  Acme' '' '   Confidential zeppelins are sold, unlike in RFC 8601.' >proposal
    [[ $2 != none ]] || sed -i 2d proposal
    mv proposal "$1"
}
responds() { [[ $(curl -sS --noproxy '*' -o page.log -w '%{http_code}' "http://$at/$1") == @(200|404) ]]; }
page() { eventually responds "$1"; }
shows() { page "$1" && contains page.log "$2"; }
is_served() { curl -fsS --noproxy '*' -o /dev/null "http://$at/rfc/$1" 2>/dev/null; }
is_not_served() { ! is_served "$1"; }
tells() { page "$1" && grep -qiE 'acme|zeppelins|"scores":\[\[|\[1[45],|,1[45]\]' page.log; }
# These responses have the words or the number of proposal N if the peer offers it.
paths=(list rfc/ index.json index.tsv 'search?q=confidential' 'search.json?q=confidential' 'search.json?q=zepelins'
    'scores.json?q=confidential' cards.json info/N.json read/N read/N.txt rfc/rfcN.txt)
tells_nothing() {
    local path
    for path in "${paths[@]/N/$1}" read/8601 read/8601-diff read/8601-compared notes/8601.json; do
        ! tells "$path" || fail "/$path tells; see page.log"
    done
}
# ask LINE [FIELDS]: sends a framed request, or an HTTP request if LINE is a path. The response is in page.log.
ask() {
    local link request="GET $1 P2P-DI/1.0"
    [[ $1 != /* ]] || request="GET $1 HTTP/1.1\r\nHost: $at"
    exec {link}<>"/dev/tcp/${at/://}"
    printf '%b\r\n' "$request" ${2:+"$2"} 'Connection: close' '' >&"$link"
    timeout "$patience" cat <&"$link" >page.log
    exec {link}<&-
    [[ $(head -n 1 page.log) == *' '@(2??|304|404)' '* ]]
}
# reveals PATTERN LINE [FIELDS]
reveals() { eventually ask "${@:2}" && grep -qaiE "$1" page.log; }
conceals() { ! reveals "$@" || fail "$2 ${3-} reveals a private file; see page.log"; }
# each_way_out COMMAND...: puts private files into the running peer's directory, and runs COMMAND PATTERN LINE FIELDS
# for each request that could reveal one.
each_way_out() {
    local all own hash pattern request fields
    eventually ask RFC-Index
    all=$(sed -n 's/^Index-Version: \(.*\)\r/\1/p' page.log)
    eventually ask RFC-Index 'Scope: own'
    own=$(sed -n 's/^Index-Version: \(.*\)\r/\1/p' page.log)
    proposal rfcs/rfc0014.txt 14
    hash=$(sha256sum <rfcs/rfc0014.txt | cut -c -64)
    document rfcs 8607
    eventually is_served rfc8607.txt
    "$@" '^14$' RFC-Index "Scope: own\r\nSince: $own\r\nDelta: numbers" # only texts have such a delta
    echo '%PDF-1.4 Acme' | tee rfcs/rfc{13,15,8601}.pdf >rfcs/rfc16.xml
    document rfcs 8608 # the peer reads new files in order
    eventually is_served rfc8608.txt
    owner_finds
    indexed "$at"
    while IFS='|' read -r pattern request fields; do
        "$@" "$pattern" "$request" "$fields"
    done <<END
^14\s|RFC-Index
^14\s|RFC-Index|Since: $all
^14\s|RFC-Index|Scope: own
^15\s|RFC-Index|Scope: own
^14\s|RFC-Index|Scope: own\r\nSince: $own
^15\s|RFC-Index|Scope: own\r\nSince: $own
zeppelins|RFC 14
zeppelins|RFC 14|If-Match: "$hash"
^P2P-DI/1.0 304|RFC 14|If-None-Match: "$hash"
^Acme|RFC 14|Range: bytes=0-3
^Acme|/rfc/rfc14.txt|Range: bytes=0-3
^HTTP/1.1 304|/rfc/rfc14.txt|If-None-Match: "$hash"
%PDF|/rfc/rfc13.pdf
%PDF|/rfc/rfc15.pdf
%PDF|/rfc/rfc8601.pdf
%PDF|/rfc/rfc16.xml
%PDF|/rfc/rfc13.pdf|Range: bytes=0-3
rfc13.pdf|/rfc/
rfc15.pdf|/rfc/
15.pdf|/list
13.pdf|/read/13
"rfcs":"13-14|/holdings.json
[[,:]14[],}]|/info/8601.json
^p2pdi_documents_held.* [5-9]|/metrics
END
}
owner_finds() {
    expect 0 owner search --rs 127.0.0.1:1 zeppelins
    has owner.log zeppelins
}
start_unchosen() {
    start a peer --batch --json --rs "$rs" --listen 127.0.0.1:0 "$@"
    event a listening
    at=127.0.0.1:$(field port)
    offer a 1
}

echo 'a chosen directory offers everything'
expect 0 update update --search=no --share rfcs --from holder.rfcs 13
document rfcs 8601
start_unchosen --share rfcs
eventually is_served rfc13.txt
eventually is_served rfc8601.txt
each_way_out eventually reveals
for path in "${paths[@]/N/14}"; do eventually tells "$path"; done
ended a 0
rm rfcs/rfc{0014.txt,*.pdf,16.xml,8607.txt,8608.txt}

echo 'any other offers only recognised texts, even after its owner has indexed the rest'
start_unchosen
eventually is_served rfc13.txt
eventually is_served rfc8601.txt
each_way_out conceals
tells_nothing 14
has a.err 'not sharing rfc0014.txt' 'not sharing rfc13.pdf' --share
expect 4 taken get 14 --from "$at" --share taken
owner_finds
say a 'ls 14'
event a entry
[[ $line == *'Closing the Acme Office'* ]] || fail "the owner's list lacks the title: $line"

echo 'a text that replaces an RFC is withheld, until that is repaired'
document rfcs 8602
eventually shows 'search.json?q=document' '"rfc":8602'
proposal rfcs/rfc8602.txt none
eventually is_not_served rfc8602.txt
tells_nothing 8602
owner_finds
tells_nothing 8602
document rfcs 8602
eventually shows 'search.json?q=document' '"rfc":8602'

echo 'an RFC whose times change stays in the search'
touch -d '1 year ago' rfcs/rfc8601.txt
eventually is_served rfc8601.txt
eventually shows 'search.json?q=document' '"rfc":8601'

echo 'a withheld text counts as held, and no download hides or replaces it, even if it is cut off'
proposal rfcs/rfc08603.txt none
head -c 3000 holder.rfcs/rfc21.txt >excerpt
cp excerpt rfcs/rfc21.txt
has a.err 'not sharing rfc08603.txt' 'not sharing rfc21.txt'
for request in all '21 8603'; do
    say a "get $request"
    event a complete
done
[[ ! -e rfcs/rfc8603.txt ]] || fail 'a download hides the proposal'
cmp excerpt rfcs/rfc21.txt
cmp {holder.,}rfcs/rfc8604.txt
eventually shows list 'href="read/8603" rel=nofollow' # a gap in the list would betray the proposal
expect 0 update update --search=no --share rfcs --from holder.rfcs 21 8603
eventually is_served rfc8603.txt
rm -f rfcs/rfc08603.txt
cmp {holder.,}rfcs/rfc8603.txt
owner_finds
kill -KILL "${pid[a]}"
ended a 137
(($(grep -c 'not sharing rfc0014.txt' a.err) == 1)) || fail "a.err does not have exactly one warning"

echo 'the index keeps quiet about a text that was removed while no peer ran'
rm rfcs/rfc0014.txt
start_unchosen --search=no
tells_nothing 14
ended a 0

echo 'without an indexer, an RFC whose times changed while no peer ran keeps its card'
touch -d '2 years ago' rfcs/rfc8601.txt
start_unchosen --search=no
shows info/8601.json 'Document Number 8601'
ended a 0

echo 'the same holds for a large library in a checkout'
mkdir -p large/.git
memos large/rfcs 5001 6100
cd large
expect 0 listed info 5001 --rs 127.0.0.1:1 --search=no
touch -d '2 years ago' rfcs rfcs/*
start_unchosen --search=no
shows info/5001.json 'Memo 5001'
ended a 0
cd ..

echo 'a signed list does not make a withheld text count as missing'
signer librarian
sign holder.rfcs
mkdir trusting
cd trusting
document rfcs 8601
start_unchosen --search=no --trust "$signer"
proposal rfcs/rfc08603.txt none
proposal rfcs/rfc8604.txt none
has a.err 'not sharing rfc08603.txt' 'not sharing rfc8604.txt'
for request in 8604 all; do
    say a "get $request"
    event a complete
done
cmp {../holder.,}rfcs/rfc21.txt
[[ ! -e rfcs/rfc8603.txt ]] || fail 'a download hides the proposal'
has rfcs/rfc8604.txt zeppelins
ended a 0

echo 'but a mirror does not claim to have the signed RFC'
rm rfcs/rfc08603.txt rfcs/rfc8604.txt
start mirror mirror --rs "$rs" --listen 127.0.0.1:0 --search=no --trust "$signer"
says mirror.err 'the mirror has everything in the signed list'
proposal rfcs/rfc8604.txt none
says mirror.err 'is still missing 1 RFC (8604) from the signed list'
has rfcs/rfc8604.txt zeppelins
kill -TERM "${pid[mirror]}"
ended mirror 143
cd ..

echo 'the second library is guarded too'
rm "$HOME"/.local/state/p2pdi/home* # forgets that library
expect 0 update update --share "$HOME/remembered" --from holder.rfcs
document "$HOME/remembered" 8606
start viewer open --json --rs 127.0.0.1:1
event viewer page
at=$(field url | cut -d / -f 3)
eventually shows read/8606.txt 'Document Number 8606'
proposal "$HOME/remembered/rfc15.txt" 15
! tells read/15 || fail "the page shows the proposal"
owner_finds
tells_nothing 15
owner_finds
shows 'search.json?q=document' '"rfc":8606'
kill "${pid[viewer]}"
rm "$HOME/remembered/rfc15.txt"

echo "\`open\` guards the library of a running peer only if that peer does"
# view NAME [OPTION...]: `open` starts its own server. Without options, that is because there is a second library.
view() {
    start "$1" open --json --rs 127.0.0.1:1 "${@:2}"
    event "$1" page
    at=$(field url | cut -d / -f 3)
    has "$1.err" 'to this machine only'
}
start_unchosen
proposal rfcs/rfc0014.txt 14
view guarded_viewer
is_served rfc8601.txt
tells_nothing 14
view naming_viewer --share rfcs # the peer's pages would lack the proposal
eventually tells read/14
ended a 0
start_unchosen --share rfcs
view chosen_viewer
eventually tells read/14
