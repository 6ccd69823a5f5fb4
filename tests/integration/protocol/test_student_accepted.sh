#!/bin/bash
# Answers that docs/PROTOCOL.md allows are taken without a warning.
# shellcheck source=tests/integration/helpers/student.sh
source "$(dirname "$0")/../helpers/student.sh"

accepted() {
    student "$@"
    expect 0 a peer --search=no "${asked[@]}" -c 'register; keepalive; pquery; get 8001; rfcquery; get all; leave'
    has_not a.err warning
    diff -r -x '.*' docs got || fail "the copies differ"
}

accepted
# It knows neither Range nor HTTP.
mkdir none
expect 0 read read 8001 --rs "$at" --share none
has read.log 'Number 8001'
expect 0 ls ls --rs "$at" --share none
has_not ls.err 'did not respond'
for time in T23:59:59.250Z T23:59:59.123456789+00:00 T23:59:59-00:00 t23:59:59z ' 23:59:59Z' T23:59:60Z; do
    accepted T23:59:59Z "$time"
done
accepted 'Index-Version: 1\r\n' ''
accepted 'Version: 1' 'Version: CLOCK-CLOCK-CLOCK'
accepted 'Content-Length: LENGTH' 'X-Mine:\r\ncontent-LENgth:\t0LENGTH ' 'SHA-256: ' sha-256: Cookie COOKIE
accepted 'Content-Length: LENGTH\r\n\r\n\Z' '\r\n'
accepted 'Peer: 1' 'Peer: 0'
accepted '(\t[^\t\n]+)\n' '\1\tmore\n' 'A Title' ''
accepted 'a(?=[0-9a-f]{20})' A
accepted '200 Again(.*?\r\n\r\n).*' '304 Not Modified\1'

student '200 OK(.*\r\n)Hostname.*' '204 No Active Peers\1'
expect 0 a peer "${asked[@]}" -c pquery

# It closes after each answer, while further requests are on their way.
for number in {8003..8030}; do document docs "$number" $((number % 4 * 8000 + 100)); done
accepted LENGTH 'LENGTH\r\nConnection: close'
accepted LENGTH 'LENGTH\r\nX-Unannounced: close'
