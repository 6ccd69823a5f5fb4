#!/bin/bash
# A shared directory may hold more than RFCs: nobody else gets, sees or can count the rest.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

for n in 8609 8610 8611 8612; do document b.rfcs "$n"; done
mv b.rfcs/rfc8610.txt 'b.rfcs/RFC 8610 (1).TXT'
mv b.rfcs/rfc8611.txt b.rfcs/8611.txt
mv b.rfcs/rfc8612.txt b.rfcs/8612_The_Test_Document.txt
private=(2024_payslip.txt 1040.txt 2023_tax.pdf 20190712.html 8609_notes.txt notes.txt $'2025\e[31m_pay.txt')
for name in "${private[@]}"; do echo 'nobody is to read this' >"b.rfcs/$name"; done
printf '%s\n\n' '(CREATED ON: 01/01/2020.)' '2024 An RFC of That Number. A. Author. May 1996. (Format: TXT)
     (Status: UNKNOWN) (DOI: 10.17487/RFC2024)' >b.rfcs/rfc-index.txt

expect 0 review library --share b.rfcs
for name in "${private[@]:0:6}"; do has review.log "$name: "; done
has review.log 'cannot confirm that it is RFC 2024; if it is, rename it to rfc2024.txt'
has_not review.log $'\e' 'RFC 8610' 8611 8612 rfc-index
has review.err '4 documents to share, 7 files skipped'
expect 0 json library --share b.rfcs --json
has json.log '"event":"left_out"' '"file":"1040.txt"' '"documents":4,"left_out":7'
# The reason names another file, whose name is odd.
mkdir odd
for name in $'9 \e\nrfc1.txt: fine.txt' '9 other.txt'; do
    printf 'Network Working Group\nRequest for Comments: 9          May 1996\n' >"odd/$name"
done
expect 0 odd library --share odd
[[ $(wc -l <odd.log) == 1 ]] || fail "not one line: $(cat odd.log)"
has odd.log '9 other.txt: ' 'is already shared as RFC 9'
has_not odd.log $'\e'
expect 6 none library --share nosuch

start_rs rs
start_peer b
event b library
[[ $(field documents) == 4 && $(field left_out) == 7 ]] || fail "not 4 and 7: $line"
say b register
event b registered
expect 0 list ls --rs "$rs" --json
[[ $(grep -o '"rfc":[0-9]*' list.log | tr -dc '0-9\n' | sort | xargs) == '8609 8610 8611 8612' ]] ||
    fail "listed: $(cat list.log)"
expect 0 get get all --rs "$rs" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state"
[[ $(ls c.rfcs) == $'rfc8609.txt\nrfc8610.txt\nrfc8611.txt\nrfc8612.txt' ]] || fail "got: $(ls c.rfcs)"

# ask PATH: the answer of the peer.
ask() {
    local fd
    exec {fd}<>"/dev/tcp/${at%:*}/${at#*:}"
    printf 'GET %s HTTP/1.0\r\n\r\n' "$1" >&"$fd"
    timeout "$patience" cat <&"$fd"
    exec {fd}>&-
}
for name in 2024.txt 1040.txt 2023.pdf 20190712.html 2025.txt notes.txt 2024_payslip.txt; do
    ask "/rfc/$name" >answer.log
    has answer.log ' 404 '
done
for path in / /index.tsv /index.json /metrics; do
    ask "$path" >answer.log
    has answer.log ' 200 '
    has_not answer.log 2024 1040 2023 20190712 2025 notes
done
grep -q 'p2pdi_documents_held.* 4$' answer.log || fail "the number of documents: $(grep held answer.log)"

# The same holds for searches and pages, and for files that arrive later, by a write, a rename or a link.
mkdir b.rfcs/.hidden b.rfcs/authors
for name in 2026_payslip.txt .hidden/rfc2027.txt authors/rfc2028.txt ../secret; do
    echo 'nobody is to read this' >"b.rfcs/$name"
done
cp secret moved && mv moved b.rfcs/2029.txt
ln -s ../secret b.rfcs/rfc2030.txt
document b.rfcs 8613
has_page() { ask "$1" >answer.log && contains answer.log "$2"; }
eventually has_page /holdings.json '"8609-8613"'
for path in /list /rfc/ /index.tsv /cards.json '/search?q=nobody' '/search.json?q=nobody' /read/2024 /read/2030.txt \
    /rfc/rfc2027.txt /rfc/rfc2030.txt; do
    ask "$path" >answer.log
    grep -qE '^HTTP/1.. (200|404) ' answer.log || fail "$path is not answered; see answer.log"
    has_not answer.log 'is to read' payslip '[1040,' '[2028,'
done
eventually has_page '/scores.json?q=nobody' '"scores":[]'
