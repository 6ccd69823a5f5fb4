#!/bin/bash
# A peer in a directory that the user has not chosen tells nobody about an unrecognised file, but its owner still finds it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

export HOME=$work/home
unset XDG_STATE_HOME XDG_CONFIG_HOME
mkdir "$HOME"
offering holder 8603 8604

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

echo 'from RFC 1000 on, a recognised text vouches for its other formats, at the start and later'
document rfcs 8601
echo '%PDF-1.4' | tee rfcs/rfc8601.pdf >rfcs/rfc8602.pdf
start_unchosen
is_served rfc8601.pdf
is_not_served rfc8602.pdf
echo '<rfc/>' | tee rfcs/rfc8605.xml >rfcs/rfc8601.xml
has a.err 'not sharing rfc8602.pdf' 'not sharing rfc8605.xml'
eventually is_served rfc8601.xml
is_not_served rfc8605.xml
for path in rfc/ index.json list; do
    page "$path"
    has_not page.log 8602 8605
done
document rfcs 8602
eventually is_served rfc8602.pdf
rm rfcs/rfc8602.txt
eventually is_not_served rfc8602.pdf

echo 'a text that arrives later is withheld, even after its owner has indexed it'
proposal rfcs/rfc0014.txt 14
has a.err 'not sharing rfc0014.txt' --share
owner_finds
indexed "$at"
tells_nothing 14
shows holdings.json '"8601"'
page info/8601.json
! grep -E '[[,:]14[],}]' page.log || fail "the card of RFC 8601 names the proposal"
expect 4 taken get 14 --from "$at" --share taken
owner_finds

echo 'so is a text that replaces an RFC, until that is repaired'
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

echo 'a download replaces a withheld text only by number'
proposal rfcs/rfc8603.txt none
has a.err 'not sharing rfc8603.txt'
say a '-get all'
event a complete
has rfcs/rfc8603.txt zeppelins
cmp {holder.,}rfcs/rfc8604.txt
say a 'get 8603'
event a complete
cmp {holder.,}rfcs/rfc8603.txt
owner_finds
kill -KILL "${pid[a]}"
ended a 137
(($(grep -c 'not sharing rfc0014.txt' a.err) == 1)) || fail "a.err does not have exactly one warning"

echo 'the index keeps quiet about a text that was removed while no peer ran'
mv rfcs/rfc0014.txt .
start_unchosen --search=no
tells_nothing 14
ended a 0

echo 'without an indexer, an RFC whose times changed while no peer ran keeps its card'
touch -d '2 years ago' rfcs/rfc8601.txt
start_unchosen --search=no
shows info/8601.json 'Document Number 8601'
ended a 0

echo 'the same holds for a large library in a checkout'
mkdir -p large/{.git,rfcs}
awk 'BEGIN { for (n = 5001; n <= 6100; n++) {
    file = "large/rfcs/rfc" n ".txt"
    printf "Network Working Group\nRequest for Comments: %d\n\n\n          Memo %d\n\n1.  Birds\n\n   Doves.\n", n, n >file
    close(file) } }'
cd large
expect 0 listed info 5001 --rs 127.0.0.1:1 --search=no
touch -d '2 years ago' rfcs rfcs/*
start_unchosen --search=no
shows info/5001.json 'Memo 5001'
ended a 0
cd ..

echo 'a chosen directory offers everything'
mv rfc0014.txt rfcs
start_unchosen --share rfcs
eventually is_served rfc8605.xml
for path in "${paths[@]/N/14}"; do eventually tells "$path"; done
ended a 0

echo 'the second library is guarded too'
rm rfcs/rfc0014.txt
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
# view NAME: `open` starts its own server, since there is a second library.
view() {
    start "$1" open --json --rs 127.0.0.1:1
    event "$1" page
    at=$(field url | cut -d / -f 3)
    has "$1.err" 'to this machine only'
}
start_unchosen
proposal rfcs/rfc0014.txt 14
view guarded_viewer
is_served rfc8601.txt
tells_nothing 14
ended a 0
start_unchosen --share rfcs
view chosen_viewer
eventually tells read/14
