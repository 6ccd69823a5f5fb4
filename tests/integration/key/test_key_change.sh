#!/bin/bash
# A network gets a new key while it runs. The tether of a peer holds until its key is dropped.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# metric NAME: of the server.
metric() { curl -fsS --noproxy '*' "http://$rs/metrics" | sed -n "s/^p2pdi_$1.* //p"; }
# Prints the ports from which connections to the server are open.
tethers() { ss -Htn state established "dport = :${rs#*:}" | awk '{print $3}'; }
get() {
    rm -rf a.rfcs
    expect "$1" get get 8601 --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state" --key "$2"
    (($1 != 0)) || cmp a.rfcs/rfc8601.txt b.rfcs/rfc8601.txt
}
has_one_tether() { [[ $(metric tethers_held) == 1 && $(tethers | wc -l) == 1 ]]; }
has_new_tether() { has_one_tether && [[ $(tethers) != "$tether" ]]; }

expect 0 new key new --key old.key
read -r _ _ _ old <old.key
for who in rs b both; do cp old.key $who.key; done
document b.rfcs 8601 60000 # more than the sockets take at once
start_rs rs --key rs.key --web local
start_peer b --key b.key --compress never --search=no # on a busy machine, indexing so long a text delays its end
offer b 1
eventually has_one_tether
tether=$(tethers)

# A client that has the new key before the others goes on with the old one.
expect 0 new key new --key both.key
read -r _ _ _ new <new.log
get 0 both.key
for who in rs b; do "$P2PDI" key add --key $who.key <new.log 2>add.err; done
for who in rs b; do says $who.err "keys in use: $new $old"; done
get 0 old.key

# A damaged file changes nothing.
echo nonsense >>rs.key
says rs.err 'keeping the current keys'
get 0 old.key
cp both.key rs.key
[[ $(tethers) == "$tether" ]] || fail "the tether has not held: $tether, $(tethers)"

# The server ends the tether of the old key, and the peer comes back with the new one.
expect 0 drop key drop "$old" --key rs.key
eventually has_new_tether
get 3 old.key
has get.err 'it does not recognise your key'
expect 0 drop key drop "$old" --key b.key
eventually grep -q "keys in use: $new$" b.err
get 0 both.key
(($(metric "key_connections_total.*$new") > 0)) || fail 'connections with the new key are not counted'
say b quit
ended b 0
