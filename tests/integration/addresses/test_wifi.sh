#!/bin/bash
# A peer says that it is on Wi-Fi while the system or its user tells so, and `doctor` says what a peer would believe.
# shellcheck source=tests/integration/helpers/campus.sh
source "$(dirname "$0")/../helpers/campus.sh"
export P2PDI_SYSTEM_ROOT=$work/system
mkdir -p system/sys/class/net/{eth0,air0}
printf 'INTERFACE=eth0\n' >system/sys/class/net/eth0/uevent
printf 'DEVTYPE=wlan\nINTERFACE=air0\n' >system/sys/class/net/air0/uevent
ip link add air0 up type veth peer name dock0
ip link set dock0 up

# answers HOST PORT VALUE: does that peer's index come with this value of Wireless? An empty value means no such field.
answers() {
    local link
    exec {link}<>"/dev/tcp/$1/$2"
    printf 'GET RFC-Index P2P-DI/1.0\r\nHost: %s\r\nOS: test\r\nConnection: close\r\n\r\n' "$1" >&"$link"
    cat <&"$link" >answer
    exec {link}<&-
    grep -q '^Index-Version' answer && [[ $(sed -n 's/^Wireless: \(.*\)\r$/\1/p' answer) == "$3" ]]
}
# believes TEXT [OPTION...]
believes() {
    expect 0 doctor doctor --json --rs "$rs" --share rfcs "${@:2}"
    has doctor.log "\"$1"
}

document rfcs 8601
server rs
start laptop peer --json --rs "$rs" --share rfcs --state laptop.state --listen :4001 --wifi
event laptop registered
start asker peer --json --rs "$rs" --share rfcs --state asker.state --listen :4003
event asker registered
believes "no Wi-Fi detected"
believes "Wi-Fi, according to the \`wifi\` setting" --wifi

ip addr add 10.8.0.1/24 dev air0 metric 600
eventually answers 10.8.0.1 4001 yes
eventually answers 10.8.0.1 4003 yes
answers "$hub" 4001 stated || fail "--wifi is not told"
answers "$hub" 4003 '' || fail "the cable counts as Wi-Fi"
believes "Wi-Fi detected on 10.8.0.1"
P2PDI_WIFI=no believes "not Wi-Fi, according to the \`wifi\` setting"

start denier peer --json --rs "$rs" --share rfcs --state denier.state --listen :4002 --wifi=no
event denier registered
answers 10.8.0.1 4002 '' || fail "--wifi=no does not count"

# A cable into the same subnet takes the traffic.
ip addr add 10.8.0.2/24 dev dock0 metric 100
eventually answers 10.8.0.1 4003 ''
