#!/bin/bash
# A holder sends askers to the first taker of its RFCs. If nobody reaches that one, or it has left, they insist on the holder.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

mkdir h.rfcs
for n in {8001..8900}; do printf 'Request for Comments: %d\n\n   A Title\n' "$n" >"h.rfcs/rfc$n.txt"; done

# send ADDRESS HEAD: prints the answer.
send() {
    {
        printf '%b\r\nPort: 20009\r\nConnection: close\r\n\r\n' "$2" >&0
        cat
    } <>"/dev/tcp/${1/://}"
}
take() { send "$holder" "GET RFC $1 P2P-DI/1.0" >/dev/null; }

for fate in unreachable left; do
    start_rs "rs_$fate"
    start_peer h --search=no
    offer h 900
    holder=$at
    start_peer "$fate" --search=no --trace
    offer "$fate" 0
    cookie=$(send "$rs" 'REGISTER P2P-DI/1.0' | grep -o 'Cookie: [0-9]*')
    [[ $fate != left ]] || send "$rs" "LEAVE P2P-DI/1.0\r\n$cookie" >/dev/null
    for n in {8001..8600}; do take "$n"; done
    for n in {8601..8900}; do take "$n" && : >"took.$fate.$n" && sleep 0.2; done & # first copies go on leaving
    taker=$!
    eventually test -e "took.$fate.8610"
    began=${EPOCHREALTIME/./}
    say "$fate" '-get 8001-8610'
    event "$fate" complete
    in_time $((${EPOCHREALTIME/./} - began)) 3000000 "a get beside a taker that is $fate"
    kill $taker || :
    [[ $(field files) == 610 ]] || fail 'not all have come'
    ended "$fate" 0
    has "$fate.err" '302 Found' 'Redirect: no'
    ended h 0
done
