#!/bin/bash
# At 80 by 24, the dashboards show the way to each peer, and T allows and forbids tunnels.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
host anna nat
host ben nat
document anna.rfcs 8601
document ben.rfcs 8602
screen() { tmux -f /dev/null -S socket "$@"; }
shows() { [[ $(screen capture-pane -pt "$1") == *"$2"* ]]; }

screen new -d -s rs -x 80 -y 24 ./p2pdi@hub rs --up 300k
daemons+=("$(screen display -p '#{pid}')")
eventually shows rs ' active'
holder anna --tunnel
screen new -d -s ben -x 80 -y 24 ./p2pdi@ben peer --rs "$rs" --share ben.rfcs
eventually shows ben 'unreachable: press T to tunnel'
eventually shows ben '~: via tunnel'
eventually shows ben "~1  ${outer[anna]}"
eventually shows rs 'tunnels 1/'
eventually shows rs '/300 kB/s'
eventually shows rs '~: allows tunnels'
eventually shows rs "~1  ${outer[anna]}"
eventually shows rs " 2  ${outer[ben]}"

screen send -t ben T
eventually shows ben 'bypassing your firewall? (y/n)'
with_factor 1 gets 1 hub 8602
screen send -t ben y
eventually shows ben 'reachable via tunnel'
gets 0 hub 8602
screen send -t ben T
eventually shows ben 'unreachable: press T'
with_factor 1 gets 1 hub 8602

echo 'an isolating Wi-Fi'
host carl isolated
host dora isolated
holder carl
screen new -d -s dora -x 80 -y 24 ./p2pdi@dora peer --rs "$rs" --share dora.rfcs
eventually shows dora 'isolated? press T to tunnel'
# Dashboards that end in order would still write while their folders are being deleted.
mapfile -t daemons < <(screen list-panes -aF '#{pane_pid}')
