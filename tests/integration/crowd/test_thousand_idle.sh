#!/bin/bash
# A thousand connections that send nothing, and some that stop in the middle of a head, do not keep others
# from being served.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

ulimit -n 4096 2>/dev/null || ulimit -n "$(ulimit -H -n)"
(($(ulimit -n) > 1100)) || { echo "only $(ulimit -n) descriptors here"; exit 77; }

document b.rfcs 8609
# After ten seconds a server would give up half a head.
with_stopped_clock start_rs rs --workers 4
with_stopped_clock start_peer b --workers 4
offer b 1

# is_served_first ADDRESS: do requests get their answers while more clients than workers are still in the middle of a head?
is_served_first() {
    local socket=/dev/tcp/${1%:*}/${1#*:} path=/rfc/8609.txt halves=() fd i answer waiting=0
    [[ $1 != "$rs" ]] || path=/peers.json
    for ((i = 0; i < 10; i++)); do
        exec {fd}<>"$socket"
        printf 'PQUERY P2P-DI/1.0\r\nHo' >&"$fd"
        halves+=("$fd")
    done
    for ((i = 0; i < 20; i++)); do
        exec {fd}<>"$socket"
        printf 'GET %s HTTP/1.0\r\n\r\n' "$path" >&"$fd"
        answer=$(timeout "$patience" cat <&"$fd") || fail "no answer from $1"
        exec {fd}>&-
        [[ $answer == 'HTTP/1.1 200 OK'* ]] || fail "wrong answer from $1: ${answer:0:80}"
    done
    for fd in "${halves[@]}"; do
        read -r -t 0 <&"$fd" || ((++waiting)) # it has got neither an answer nor the end
        exec {fd}>&-
    done
    ((waiting == ${#halves[@]}))
}

for address in "$at" "$rs"; do
    idle=()
    for ((i = 0; i < 1000; i++)); do
        exec {fd}<>"/dev/tcp/${address%:*}/${address#*:}"
        idle+=("$fd")
    done
    is_served_first "$address" || fail "$address answers only when it has given up the clients that stopped"
    for fd in "${idle[@]}"; do exec {fd}>&-; done
done
say b quit
ended b 0
