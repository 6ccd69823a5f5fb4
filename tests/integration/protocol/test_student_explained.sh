#!/bin/bash
# A wrong answer is explained once, without -v.
# shellcheck source=tests/integration/helpers/student.sh
source "$(dirname "$0")/../helpers/student.sh"

# stop_retrying NAME: ends that program, which might otherwise still use its state when `student` removes it.
stop_retrying() {
    kill -KILL "${pid[$1]}" 2>/dev/null || true
    wait "${pid[$1]}" 2>/dev/null || true
}

# explained TEXT PATTERN REPLACEMENT...
explained() {
    student "${@:2}"
    start a peer --search=no "${asked[@]}" -c 'register; keepalive; pquery; rfcquery; get all'
    says a.err "bad response from $at: "
    stop_retrying a
    has a.err "$1"
}

explained 'line 1: byte 17 of the header is an LF without a preceding CR' '\r' ''
explained 'line 1: the status line must consist of P2P-DI/1.0' P2P-DI HTTP
explained 'line 3: a header field is missing its colon' Peer: Peer
explained 'does not end with an empty line' 'LENGTH\r\n' '0\r\nConnection: close'
explained 'Content-Length is not a valid number' LENGTH many
explained 'TTL field must be a number no greater than 7200' 7200 2h
explained 'Cookie field is missing' Cookie Biscuit
explained 'REGISTER returned status 201' '200 OK' '201 Created'
explained 'KEEP-ALIVE returned status 400' '200 Done' '400 What'
explained 'line 2: Last-Registered must be a UTC timestamp' 59Z 59+01:00
explained 'column 2 of the header row must be Peer' 'Peer\tActive' 'Active\tPeer'
explained 'line 1: the line ends with CRLF' 'SHA-256\n' 'SHA-256\r\n'
explained "line 2: Hostname must be a peer's IP address" 'Title\t127.0.0.1' 'Title\tthinkpad'
explained 'line 3: the line does not end with LF' '(\t\w{64})\n\Z' '\1'
explained 'or the response has no Content-Length' Content-Length Length
explained 'bytes of the body were received' 'LENGTH(\s+RFC)' 'MORE\r\nConnection: close\1'
explained 'Delta response that was not requested' 'LENGTH(\s+RFC)' 'LENGTH\r\nDelta: yes\1'
explained 'expected a single zstd frame' SHA-256: 'Content-Encoding: zstd\r\nSHA-256:'
explained 'GET RFC returned status 400' '200 OK(\s+SHA)' '400 What\1'
explained 'SHA-256 field is missing' SHA-256: Hash:
explained 'SHA-256 field does not match the hash in the index' 'SHA-256: ....' 'SHA-256: 0000'
explained 'SHA-256 field does not match the body' Author Editor
explained 'but the index gives the size as' Author Authors
explained 'bytes of the body were received' 'LENGTH(\s+Internet.*)\n' 'MORE\r\nConnection: close\1'

student '(404 Not Found\r\n).*' '\1'
with_factor 2 start b get 8009 "${asked[@]}"
says b.err 'does not end with an empty line'
stop_retrying b

# Each command says it, and only once.
for mistake in 'Title\t127.0.0.1' '\n127.0.0.1'; do
    for command in ls 'get 8001' 'get all'; do
        student "($mistake)" $'\\1\e[2J'
        # shellcheck disable=SC2086 # a command and its argument
        timeout "$patience" "$P2PDI" $command --rs "$at" --share got --state "$work/a.state" >a.log 2>a.err || true
        [[ $(grep -c 'line 2: Hostname' a.err) == 1 ]] || fail "$command does not say it once"
        has_not a.err $'\e'
    done
done

student '\r' '' OK $'OK\e[2J'
"$P2PDI" peer --trace "${asked[@]}" -c register </dev/null >a.log 2>a.err && fail "it registers"
has a.err '   P2P-DI/1.0 200 OK [2J' '   Cookie: ****' '   TTL: 7200'
