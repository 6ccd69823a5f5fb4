#!/bin/bash
# On a Wi-Fi that keeps its clients apart, a silent classmate fails a get only if it may have something that is wanted.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host mate isolated
host student isolated
at student ip ntable change name arp_cache dev eth0 retrans 100 # ARP gives up after 0.3 s, not 3 s
document hub.rfcs 8601
document mate.rfcs 8601
server rs
holder hub

# server_knows NUMBERS: has the classmate told just these?
server_knows() {
    exec {link}<>/dev/tcp/127.0.0.1/65423
    printf 'PQUERY P2P-DI/1.0\r\nLimit: 9\r\nHolds: all\r\nConnection: close\r\n\r\n' >&"$link"
    cat <&"$link" >rows
    exec {link}<&-
    [[ $(grep "^${outer[mate]}" rows | cut -f 12) == "$1" ]]
}

echo 'a get that meets no silent peer does not ask what the peers hold'
gets 0 student all --trace
has_not get.err 'Holds: all'

echo 'the classmate has nothing new'
holder mate
eventually server_knows 8601
gets 0 student all --trace
has get.log '"ok":true'
has get.err "no response from ${outer[mate]}" 'nothing is missing as a result'
# The search asks once, and so does the last look. A get that waits for the classmate would ask each second.
(($(grep -c 'Holds: all' get.err) <= 2)) || fail 'the search does not end at the first excuse'

echo 'the classmate gets an RFC of its own, and tells the server by itself'
document mate.rfcs 8700
eventually server_knows 8601,8700
gets 0 student 8600-8650
gets 1 student all
has get.log '"ok":false' "no response from ${outer[mate]}"
