#!/bin/bash
# One machine with a library, and no server anywhere. No message speaks of servers or firewalls, unless the RFC is not
# here. The network is a namespace, since the commands try the default address and look for a server.
if [[ -z ${ALONE-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    ALONE=1 exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
ip link set lo up
unset P2PDI_DISCOVER P2PDI_DEFAULT_RS
export P2PDI_STATE=$work/state P2PDI_SHARE=$work/own.rfcs

document own.rfcs 8601
document own.rfcs 8602
echo '<html>RFC 8603</html>' >own.rfcs/rfc8603.html

# quietly CODE ARGUMENT...: the command says nothing about a network. Its output is in out.log and out.err.
quietly() {
    expect "$1" out "${@:2}"
    local said
    said=$(cat out.log out.err) # the path of $work has this script's name
    ! grep -i -e server -e firewall -e 'active peer' -e 'reachable peer' <<<"${said//"$work"/}" ||
        fail "p2pdi ${*:2} speaks of the network"
}
works_alone() {
    quietly 0 read 8601 "$@"
    quietly 0 info 8601 "$@"
    quietly 0 search document "$@"
    quietly 0 doctor "$@"
    has_not out.log failed
    quietly 0 get 8601 8601-8602 "$@"
    contains out.err 'the library already has' || has out.err 'already in the library'
    quietly 0 ls "$@"
    has out.log 'The Test Document Number 8601' 8602
}
works_alone
has out.log 8603
works_alone --discover=no
expect 0 key key new --key "$work/key"
works_alone --key "$work/key"
quietly 4 search marmalade

# ls takes its pattern, and prints the events that it prints of a peer.
quietly 0 ls 8602 --json
has out.log '"event":"entry"' '"rfc":8602' '"own":true' "$(sha256sum <own.rfcs/rfc8602.txt | cut -c1-64)" '"event":"index"'
has_not out.log 8601
quietly 4 ls 8700
has out.err 8700

# What is not here is no success, and the message is short.
for what in 8700 8601-8700 '8601 8700' all; do
    # shellcheck disable=SC2086
    expect 3 lacking get $what
    has lacking.err 'cannot download' 'p2pdi update' '--rs'
    has_not lacking.err firewall 'already in the library' 'the library already has'
done
for command in 'read 8601' 'info 8601' 'search document' ls; do
    # shellcheck disable=SC2086
    P2PDI_SHARE=$work/nowhere expect 3 empty $command
    has empty.err 'contains no RFCs' 'p2pdi update'
    (($(wc -l <empty.err) <= 4)) || fail "$command says too much: $(<empty.err)"
done
[[ ! -e nowhere ]] || fail 'a command that only reads has made a library'

# A server that is named has to answer, also at the default address.
for command in 'get 8601' ls doctor; do
    # shellcheck disable=SC2086
    expect 3 named $command --rs 127.0.0.1
done
expect 3 peers peers

# With --trust a text that differs from the list is not here.
command -v ssh-keygen >/dev/null || exit 0
ssh-keygen -q -t ed25519 -N '' -f librarian
expect 0 sign sign --with librarian --yes
signer=$(ssh-keygen -lf librarian.pub | cut -d' ' -f2)
works_alone --trust "$signer"
echo '   One more line.' >>own.rfcs/rfc8602.txt
expect 3 differs get 8602 --trust "$signer"
