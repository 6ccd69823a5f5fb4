#!/bin/bash
# No path leads out of the library, and garbage harms neither a peer nor the server. The answers to other bad requests
# are in docs/PROTOCOL.md, whose dialogues are tests.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering b 8609

# answer ADDRESS FORMAT: sends a request and prints the first line of the answer.
answer() {
    local fd line=''
    exec {fd}<>"/dev/tcp/${1%:*}/${1#*:}"
    # shellcheck disable=SC2059
    printf "$2" >&"$fd"
    IFS= read -r -t "$patience" -u "$fd" line || true
    exec {fd}>&-
    printf '%s\n' "${line%$'\r'}"
}

for address in "$rs" "$at"; do
    for path in /../../etc/passwd /rfc/../../b.state/cookie /%2e%2e/%2e%2e/etc/passwd; do
        got=$(answer "$address" "GET ${path//%/%%} HTTP/1.1\r\nHost: x\r\n\r\n")
        [[ $got == 'HTTP/1.1 404'* ]] || fail "$path: $got"
    done
    got=$(answer "$address" '\001\002\003 nonsense\r\n\r\n')
    [[ $got == 'P2P-DI/1.0 400'* ]] || fail "garbage: $got"
done
[[ $(answer "$rs" 'PQUERY P2P-DI/1.0\r\n\r\n') == *200* ]] || fail "the server does not serve any more"
[[ $(answer "$at" 'GET RFC 8609 P2P-DI/1.0\r\n\r\n') == *200* ]] || fail "the peer does not serve any more"
