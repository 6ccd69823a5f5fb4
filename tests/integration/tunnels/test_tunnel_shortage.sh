#!/bin/bash
# Peers take turns if the server has few tunnels. If it has none left, the messages say so.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
export P2PDI_TIMEOUT_FACTOR=1 # its steps wait until connections are given up
host carl nat

echo 'eight peers share sixteen tunnels'
printf '#!/bin/bash\nulimit -n 128 && exec %q "$@"\n' "$P2PDI" >p2pdi@small
chmod +x p2pdi@small
on small server small
for n in {1..8}; do
    host "p$n" beside carl
    document "p$n.rfcs" "$n"
    holder "p$n" --tunnel --search=no
done
for n in {1..8}; do say "p$n" 'get all'; done
for n in {1..8}; do
    event "p$n" complete
    [[ $(field ok) == true && $(field files) == 7 ]] || fail "$line"
done
(($(metric tunnels_refused_total) > 0)) || fail 'no limit was reached'

echo 'a server without a free tunnel is not blamed on the holder'
for n in {2..8}; do say "p$n" quit && ended "p$n" 0; done
eventually metric_is tunnels_open 0
port=$(sed -n 's/.*"listening".*"port":\([0-9]*\).*/\1/p' p1.log)
for n in {1..14}; do
    exec {fd}<>"/dev/tcp/$hub/65423"
    printf 'TUNNEL P2P-DI/1.0\r\nPeer: 1\r\nPort: %s\r\n\r\n' "$port" >&"$fd"
    read -r -u "$fd" _
    # The peer would close an idle tunnel.
    while printf 'GET RFC-Index P2P-DI/1.0\r\n\r\n'; do sleep 2; done 1>&"$fd" 2>/dev/null &
done
./p2pdi@hub read 1 --rs "$rs" >read.log 2>&1 || true
has read.log '1 peer was not queried because the server has no free tunnels'
patience=$((2 * patience)) on hub expect 1 get get 1 --rs "$rs" --share got
has get.err 'failed (1): the server has no free tunnels' 'try: run the same command again later'

echo 'nor when another peer answers first'
host dora open
document dora.rfcs 9
holder dora
for number in 1 9; do
    ./p2pdi@hub read "$number" --rs "$rs" >read.log 2>&1 || true
    has read.log '1 peer was not queried because the server has no free tunnels'
done
