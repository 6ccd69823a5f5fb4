#!/bin/bash
# The pages of peers and of the RS, as curl and wget get them. test_browser.sh looks at them in a browser.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"

with_factor 2 two_libraries # the last step has a silent holder

# The page of an RFC.
answers 200 "$a/read/10"
has page 'This RFC is obsolete' '<a href="20">RFC 20: Pigeon Post, Revised</a>' 'June 2001' 'id="section-2"' \
    '1 verified, 1 reported' 'href="../rfc/rfc10.txt"' '</summary><div id="erratum-8">'
has_not page '[Page 1]' 'href="/'
[[ $(<page) == *'one message.'*'class="erratum verified" open>'*'one <ins>letter'*'id="section-3"'* ]] ||
    fail 'the erratum is not at its place'
has head "Content-Security-Policy: default-src 'none'"
answers 304 "$a/read/10" -H "If-None-Match: $(sed -n 's/^ETag: \(.*\)\r/\1/p' head)"
answers 200 "$a/read/20" -H 'Accept-Encoding: gzip'
gunzip <page >plain
has plain 'href="40#section-2"' 'href="#appendix-A"' 'id="appendix-A"' '<dt>Errata</dt><dd>none'
has_not plain 'is obsolete'
answers 200 "$a/read/10.txt?section=3"
has page 'A loft has a roof.'
has_not page pigeon
answers 404 "$a/read/10.txt?section=9"
answers 404 "$a/read/10.txt?section=1-3"
answers 404 "$a/read/99"
answers 200 "$a/read/" # for lftp

# A hit is marked only for its visitor. If its sentence is not there, it leads to its section.
answers 200 "$a/read/20"
answers 200 "$a/read/20?section=2&hit=It+eats+what+Sec"
has page 'messages.  <mark>It eats what </mark>' '<mark>Appendix A</mark></a><mark>.</mark>' 'of-hit"><a href="#section-2"'
answers 200 "$a/read/20"
has_not page '<mark>' 'of-hit'
answers 200 "$a/read/20?section=2&hit=%3Cscript%3E"
has page '<span id="hit"></span><a href="#section-2">'
has_not page '<mark>' '<script'

# A changed text has a new page.
sed -i 's/has a roof/has a door/' a.rfcs/rfc10.txt
shows "$a/read/10" 'has a door'

# While another process reads new errata, a page shows the earlier ones.
python3 - "$(find a.state -name cards.db.lock)" "http://$a/read/30" <<'END'
import fcntl, os, sys, urllib.request
with open(sys.argv[1], "r+") as locks:
    fcntl.lockf(locks, fcntl.LOCK_EX, 1, 1)
    os.utime("a.rfcs/errata.json")
    page = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(sys.argv[2]).read()
assert b'id="erratum-11"' in page
END

# Other ways to it.
leads read/10 "$a/search?q=rfc+10"
leads ../read/10 "$a/rfc/rfc10.html"
leads ../../read/10 "$a/doc/html/rfc10" -H 'Accept: text/html,*/*;q=0.8'
answers 200 "$a/doc/html/rfc10"
cmp page a.rfcs/rfc10.txt
echo '<p>its own</p>' >a.rfcs/rfc20.html
shows "$a/rfc/rfc20.html" 'its own'
answers 200 "$a/opensearch.xml" -H 'Host: rfc.example' -H 'X-Forwarded-Proto: https' -H 'X-Forwarded-Prefix: /a"b/'
has page 'template="https://rfc.example/a&quot;b/search?q={searchTerms}"'
xmllint --noout page

# Lists and results.
shows "$a/list?year=2001&status=informational&from=20" '2 to 4 of 4 RFCs'
has page 'href="list?from=10&amp;year=2001&amp;status=Informational" rel="prev"' \
    'checked name="year" value="2001">2001<' 'checked name="status" value="Informational">Informational<'
shows "$a/list?year=1999" 'No matching RFCs'
answers 400 "$a/list?status=good"
shows "$a/search?q=pigeon" '<mark>pigeon</mark>'
has page 'replaced by <a href="read/20">'
shows "$a/search?q=pigeon&current=1" 'read/20'
has_not page read/10
has page '<input type="hidden" name="current" value="1">'
shows "$a/search?q=pigeon&limit=1" 'limit=3&amp;current=0#result-1">More results'
has page '<li id="result-1">'
has_not page 'name="current"'

# What another peer holds is listed, found and shown, and is not stored.
shows "$a/" 'href="read/40" rel=nofollow>Seeds'
shows "$a/read/40" 'Millet is best.'
has page 'from another peer' 'content="noindex, nofollow"' 'href="40.txt">Plain text without page breaks<'
shows "$a/read/40.txt?section=2" 'Millet is best.'
shows "$a/search.json?q=millet" '"rfc":40'
shows "$a/info/40.json" '"title":"Seeds"'
shows "$b/read/10" 'A pigeon carries one <ins>letter'
has page 'This RFC is obsolete'
answers 404 "$a/rfc/40.txt"
grep -rq Millet a.rfcs && fail 'a visitor has filled the disk'

# Hostile words stay text.
printf 'REGISTER P2P-DI/1.0\r\nHost: %s\r\nPort: %s\r\nConnection: close\r\n\r\n' "$hostile" "${rs#*:}" |
    timeout "$patience" curl -s "telnet://$rs" >/dev/null
for path in "$a/" "$a/rfc/" "$a/read/30" "$b/read/30" "$a/search?q=raven+%22%3E%3Cscript%3E" "$rs/"; do
    shows "$path" '&lt;script&gt;'
    has_not page '<script'
done

# A text in Latin-1 is not called UTF-8. A character may cross any offset.
memo a.rfcs 50 Latin '' < <(printf '   F\xe4lt\n')
memo a.rfcs 60 Unicode '' < <(printf '€%.0s' {1..20000} && echo .)
shows "$a/rfc/50.txt" Latin
has head 'charset=windows-1252'
shows "$a/rfc/60.txt" Unicode
has head 'charset=utf-8'
shows "$a/read/50" 'Fält'

# A mirror of / has every file, and nothing of another peer. It also works under a public name.
wget --no-proxy -q -m -nH -P copy --header 'Host: rfc.example.org' "http://$a/"
for file in a.rfcs/rfc*; do cmp "$file" "copy/rfc/${file#*/}"; done
[[ ! -e copy/read ]] || fail 'a crawler gets pages'

# The RS leads to the peer with the most documents among those that show the visitor their pages.
shows "$rs/" '5 RFCs'
has page "p2pdi peer --rs $rs" "href=\"http://$a/\""
leads "http://$a/search?q=a%20b" "$rs/library?q=a%20b"
for number in {1..9}; do document closed.rfcs "$number"; done
start_peer closed --web off
offer closed 9
document far.rfcs 1
start_peer far --listen 0.0.0.0:0 --search=no
offer far 1
far=$at
shows "$rs/" "$far</a></td><td>1 RFC"
leads "http://$a/" "$rs/library"
leads "http://rs.example:${far#*:}/" "$rs/library" -H 'Host: rs.example' # the others listen only on loopback

# An RFC without text and title is listed with a link to its file.
echo '%PDF-1.4' >far.rfcs/rfc70.pdf
shows "$far/list" '<a href="rfc/rfc70.pdf">rfc70.pdf</a> <span class="about">no local plain-text copy'
has page 'href="read/1"'
answers 200 "$far/rfc/rfc70.pdf"

# A peer without an index shows its texts, and searches through the others.
shows "$far/read/1" 'Line 200 of document 1'
shows "$far/search?q=millet" 'read/40'

# It makes damaged cards anew. The first page of the file stays, so the damage shows only when a card is read.
cards=$(find far.state -name cards.db)
python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).execute("PRAGMA wal_checkpoint(TRUNCATE)")' "$cards"
dd if=/dev/zero of="$cards" bs=4096 seek=2 count=1 conv=notrunc status=none
shows "$far/info/40.json" '"title":"Seeds"'
shows "$far/cards.json" '[1,'

# A silent holder delays no text that is here, and no end.
freeze "${pid[b]}"
curl -s --noproxy '*' -o waited "$a/read/40" &
answers 200 "$a/read/20"
wait $!
has waited "could not fetch it from $b"

# A byte of Latin-1 is noticed at each position in a long run of ASCII.
for number in {100..131}; do
    memo a.rfcs "$number" Latin '' < <(printf '%*s\xe4%64s\n' "$number" F lt)
done
for number in {100..131}; do
    shows "$a/rfc/$number.txt" Latin
    has head 'charset=windows-1252'
done

curl -s --noproxy '*' -o /dev/null "$a/read/40" &
for name in a closed far; do
    say $name quit
    ended $name 0
done
