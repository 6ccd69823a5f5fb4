#!/bin/bash
# Links to the RFC Editor and the IETF land at a peer and at the RS, if only the host is changed.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$here/../helpers/signed.sh"
browser=(-H 'Accept: text/html,application/xml;q=0.9,*/*;q=0.8')

signer librarian
memo a.rfcs 8601 'Pigeon Post' '' <<<'   Feed them as BCP 14 says.'
memo a.rfcs 8602 'Seeds' '' </dev/null
{
    index 01/02/2020 'Pigeon Post'
    printf '8602 Seeds. A. Bird. May 2019. (Format: TXT) (Also BCP14) (Status: UNKNOWN) (DOI: 10.17487/RFC2)\n\n'
    printf '8603 Not Issued.\n\n'
    printf '8605 Grit. A. Bird. May 2019. (Format: TXT) (Obsoleted by RFC8606) (Also BCP14) (Status: UNKNOWN) (DOI: 10.17487/RFC5)\n\n'
} >a.rfcs/rfc-index.txt
echo '[{"errata_id":"5","doc-id":"RFC8601","errata_status_code":"Verified"}]' >a.rfcs/errata.json
sign a.rfcs
start_rs rs
start_peer a --trust "$signer"
offer a 2
a=$at
shows "$rs/" '2 RFCs'

# A browser gets the page.
for path in rfc/rfc8601 rfc/RFC08601.html rfc8601 html/8601 html/rfc8601.txt doc/html/rfc8601/ doc/rfc8601/history/ \
    info/rfc8601/ rfc/inline-errata/rfc8601.html pdfrfc/rfc8601.txt.pdf rfc/rfc8601.{pdf,json} \
    'errata_search.php?a&rfc=8601'; do
    leads "http://$a/read/8601" "$a/$path" "${browser[@]}"
    [[ $path == *.html ]] || has head 'Vary: Accept,'
done
leads "http://$a/search?q=bcp+14" "$a/bcp/bcp14.txt" "${browser[@]}"
leads "http://$a/search?q=std+97" "$a/info/std97"
for series in bcp-14 %5BBCP14%5D; do shows "$a/search?q=$series" '<h1>BCP 14'; done

# The name of a file gives that file, and a script gets the text.
answers 200 "$a/rfc/rfc8601.txt" "${browser[@]}"
cmp page a.rfcs/rfc8601.txt
has head 'Cache-Control: no-cache' $'Vary: Accept-Encoding\r'
for accept in '*/*' 'text/html;q=0, text/plain'; do
    answers 200 "$a/rfc/rfc8601" -H "Accept: $accept"
    cmp page a.rfcs/rfc8601.txt
    has head 'Vary: Accept, Accept-Encoding'
done
answers 404 "$a/rfc/rfc8601.pdf"
answers 404 "$a/rfc/rfc8601.json"
answers 404 "$a/bcp/bcp14.txt"

# The RS passes on no byte of the visitor's path or query.
leads "http://$a/read/8601" "$rs/doc/html/RFC08601/?x=//elsewhere" "${browser[@]}"
has head 'Vary: Accept,'
leads "http://$a/read/8601" "$rs/read/8601" "${browser[@]}"
leads "http://$a/rfc/rfc8601.txt" "$rs/doc/html/rfc8601"
leads "http://$a/rfc/rfc8601.txt" "$rs/rfc/rfc8601.txt" "${browser[@]}"
leads "http://$a/search?q=bcp+14" "$rs/info/bcp14"
leads "http://$a/rfc-index.txt" "$rs/in-notes/rfc-index.txt"

# An unknown address has a search box that works from there.
for place in "$a search" "$rs library"; do
    answers 404 "${place% *}/doc/html/draft-bird-seeds-01" "${browser[@]}"
    has page "action=\"../../${place#* }\"" 'href="../../style.css"'
    has head 'Vary: Accept,' 'Content-Security-Policy'
    answers 404 "${place% *}/doc/html/draft-bird-seeds-01"
    has page 'page not found; see /'
done

# A number that was never issued is called that, also on a machine without a library.
for share in a.rfcs empty; do
    mkdir -p "$share"
    for command in info read; do
        expect 4 never "$command" 8603 --share "$share" --state "$share.own" --rs "$rs"
        has never.err 'RFC 8603 was never issued'
        expect 4 unknown "$command" 8604 --share "$share" --state "$share.own" --rs "$rs"
        has_not unknown.err issued
    done
done
answers 404 "$a/read/8603"
has page 'never issued'
has_not page Unchecked

# A series lists all its RFCs and no other, also at a peer without a search index.
shows "$a/search?q=bcp+14" 'href="read/8602"'
has page '<h1>BCP 14</h1>' '>Grit</a>' 'tag obsolete'
has_not page read/8601
for spaced in BCP+14+ +BCP+14; do
    shows "$a/search?q=$spaced" 'href="read/8602"'
    has page '<h1>BCP 14</h1>'
done
shows "$a/search?q=bcp+14&current=1" 'href="read/8602"'
has_not page read/8605
cp -r a.rfcs alone.rfcs
first_rs=$rs
start_rs other
start_peer alone --search=no
shows "$at/search?q=bcp14" '<a href="read/8602">Seeds</a>'
has_not page read/8601
rs=$first_rs

# A mirror has the library's own rfc-index.txt and errata.json, and gets them only once.
wget --no-proxy -q -m -nH -P copy "http://$a/"
for file in rfc-index.txt errata.json; do
    cmp "a.rfcs/$file" "copy/rfc/$file"
    answers 200 "$a/$file"
    cmp "a.rfcs/$file" page
    answers 304 "$a/$file" -H "If-Modified-Since: $(sed -n 's/^Last-Modified: \(.*\)\r/\1/p' head)"
done
answers 200 "$a/api/v1/errata.json"
cmp a.rfcs/errata.json page

# An edition from another peer is passed on only if it is signed.
start_peer plain
plain=$at
start_peer trusting --trust "$signer"
trusting=$at
for name in plain trusting; do
    say $name register 'get all'
    becomes $name.rfcs/.p2pdi/rfc-index.txt a.rfcs/rfc-index.txt
done
shows "$trusting/rfc/" 'href="rfc-index.txt"'
answers 200 "$trusting/rfc-index.txt"
cmp page a.rfcs/rfc-index.txt
shows "$plain/rfc/" rfc8601.txt
has_not page rfc-index.txt
answers 404 "$plain/rfc-index.txt"
