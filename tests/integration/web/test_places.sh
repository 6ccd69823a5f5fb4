#!/bin/bash
# Errata, searches and links lead to the place that was meant, or say that they cannot.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"

memo a.rfcs 404 'Pigeon Post' '' <<END
2.  Rings

   A ring MUST weigh nine grams.

3.  Reasons for Returning

   A ring MUST weigh nine grams.  The reason 1006 means fog.

3.1.  Papers

   A pigeon of version 2.0 shows X.509 papers at 10.0.0.0.
END
memo a.rfcs 1006 'Ravens' '' </dev/null
memo b.rfcs 40 'Seeds' '' </dev/null
echo '[{"errata_id":"7","doc-id":"RFC404","errata_status_code":"Verified","errata_type_code":"Technical",
    "section":"2 and 3","orig_text":"A ring MUST weigh nine grams.","correct_text":"A ring MUST weigh two grams."}]' \
    >a.rfcs/errata.json

expect 0 list read 404 --requirements --share a.rfcs
has list.log '404#2: A ring MUST weigh nine grams. **(verified erratum 7)**' \
    '404#3: A ring MUST weigh nine grams. **(verified erratum 7)**'
echo 'RFC 404, section 3' >cited.txt
expect 7 found check cited.txt --share a.rfcs
has found.log 'section 3 has a verified technical erratum: 7'
expect 0 excluded search 'birds -fog' --share a.rfcs
has excluded.err "left out '-fog'"

start_rs rs
start_peer a
offer a 2
a=$at
indexed "$a"
start_peer b
offer b 1
b=$at
indexed "$b"

shows "http://$a/read/404" 'search?q=404&amp;jump=0'
[[ $(grep -c 'Erratum 7:' page) == 2 && $(grep -c 'id="erratum-7"' page) == 1 ]] || fail 'erratum 7 is not shown twice'
has page '1 verified'
has_not page 'does not match'
shows "http://$a/search?q=404&jump=0" '<h1>Results</h1>'

leads 'read/404?section=99#section-99' "http://$a/search?q=404%2399"
leads 'read/404?section=3.0#section-3' "http://$a/search?q=404%233.0"
shows "http://$a/read/404?section=99" '#99 does not match any section'
shows "http://$a/read/404?section=rings" 'id="hit"'
has_not page 'does not match'

for peer in "$a" "$b"; do
    shows "http://$peer/search?q=1006&in=404" 'Reasons for Returning'
    has page 'name="in" value="404"'
    has_not page Ravens
    for name in X.509 2.0 10.0.0.0; do
        shows "http://$peer/search?q=$name&in=404" 'Section 3.1: Papers'
    done
    leads 'read/404?section=3.1#section-3.1' "http://$peer/search?q=3.1&in=404"
    leads 'read/404?section=8.1#section-8.1' "http://$peer/search?q=section+8.1&in=404"
done
