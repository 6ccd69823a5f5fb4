#!/bin/bash
# With --reshare=no, a peer keeps its downloads from other peers, so each document comes from its original holder.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering holder 8601 8602
document middle.rfcs 8603
start_peer middle --reshare=no
middle=$at
offer middle 1
start_peer watcher
say watcher register "rfcquery $middle"
event watcher index
# ask_middle REQUEST: sends the request, given with escapes and without its last fields, and prints the response.
ask_middle() {
    exec {client}<>"/dev/tcp/${middle/://}"
    printf '%bConnection: close\r\n\r\n' "$1" >&"$client"
    cat <&"$client"
    exec {client}<&-
}
index='GET RFC-Index P2P-DI/1.0\r\n'
version=$(ask_middle "${index}Scope: own\r\n" | sed -n 's/^Index-Version: \(.*\)\r$/\1/p')
say middle 'get all'
event middle complete
ended holder 0

echo 'neither a delta nor a full index lists a download, and a peer that asks for it is refused'
for fields in '' "Since: $version\r\n" "Since: $version\r\nDelta: numbers\r\n"; do
    ask_middle "${index}Scope: own\r\n$fields" >index.log
    has index.log Index-Version
    ! grep -E '^860[12]\b' index.log || fail "the index lists a download after '$fields'"
done
say watcher "rfcquery $middle" 'get all'
event watcher complete
expect 0 all get all --from "$middle" --share got
for library in watcher.rfcs got; do
    [[ $(echo "$library"/rfc*) == "$library/rfc8603.txt" ]] || fail "$library has $(ls "$library")"
done
expect 4 one get 8601 --from "$middle" --share got

echo 'a browser gets it'
curl -fsS --noproxy '*' "http://$middle/rfc/8601.txt" | cmp - holder.rfcs/rfc8601.txt

echo 'after a restart, it is offered'
ended middle 0
start_peer middle --reshare=no
middle=$at
offer middle 3
expect 0 again get all --from "$middle" --share got
cmp {got,holder.rfcs}/rfc8601.txt

echo 'only the command line of an ordinary peer has the option'
expect 2 mirror mirror --reshare=no --rs "$rs" --share mirrored
P2PDI_MIRROR=yes expect 2 mirror peer --reshare=no --rs "$rs" --share mirrored
has mirror.err 'cannot use --reshare=no'
P2PDI_RESHARE=no start_peer relay
say relay "get 8601 from $middle"
event relay complete
expect 0 relayed get 8601 --from "$at" --share relayed

echo 'a command without the option offers its downloads'
start copy mirror --json --rs "$rs" --listen 127.0.0.1:0 --share copy.rfcs
event copy listening
copy=127.0.0.1:$(field port)
eventually test -e copy.rfcs/rfc8602.txt
expect 0 copied get 8602 --from "$copy" --share relayed

echo 'a busy holder redirects nobody'
document busy.rfcs 8604
for row in yes:302 no:200; do
    with_stopped_clock start_peer busy --reshare="${row%:*}"
    say busy 'wait rfcs 1' status
    event busy status
    # Each port counts as another peer, and keeps its upload slot while the clock stands still.
    for port in {5001..5020}; do
        exec {client}<>"/dev/tcp/${at/://}"
        printf 'GET RFC 8604 P2P-DI/1.0\r\nPort: %s\r\nRedirect: yes\r\nConnection: close\r\n\r\n' "$port" >&"$client"
        cat <&"$client" >response.log
        exec {client}<&-
    done
    has response.log "P2P-DI/1.0 ${row#*:} "
    kill -KILL "${pid[busy]}"
    ended busy 137
done
