#!/bin/bash
# Stands in for a peer that has nothing to download. It repeats its arguments and commands as events.
tell() { printf '{"event":"%s","t":0,%s}\n' "$@"; }

tell listening "\"host\":\"127.0.0.1\",\"port\":1000,\"arguments\":\"$*\",\"factor\":\"${P2PDI_TIMEOUT_FACTOR-}\",\"pid\":$$"
while read -r command; do
    heard="\"command\":\"$command\""
    case ${command#-} in
    register) tell registered "$heard"',"peer":1,"tunnel":true' ;;
    pquery) tell peers "$heard"',"count":99' ;;
    rfcquery*) tell index "$heard"',"rfcs":99' && : >"${STOPPED_CLOCK%/*}/told-index" ;;
    get*:11\ *) tell start '"rfc":1,"from":"127.0.0.1:11","bytes":11' ;; # that holder offers a byte too many
    get*) tell other "$heard" ;;
    esac
done
printf 'first words\nlast words\n' >&2
exit "${PEER_STATUS:-0}"
