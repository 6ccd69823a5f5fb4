# shellcheck shell=bash
# Sourced in place of lib.sh by scripts that need six hosts: network namespaces on one switch, each with a link of
# 20 Mbit/s.
if [[ -z ${CLASSROOM-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    CLASSROOM=1 exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

patience=$((10 * patience)) # a class needs many steps, and each waits for the slowest host
shape=(root tbf rate 20mbit burst 32k latency 100ms)
if ! { ip link add switch type bridge && tc qdisc add dev lo "${shape[@]}"; } 2>/dev/null; then
    echo "no bridges or no traffic shaping here"
    exit 77
fi
ip link set switch up

on() { nsenter -t "${pid[host$1]}" -n -u "${@:2}"; }
# Host N has the address 10.9.0.N, and its temporary files in tmpN. Host 1 leads.
for n in 1 2 3 4 5 6; do
    unshare -n -u sleep infinity &
    pid[host$n]=$!
    eventually grep -qx sleep "/proc/$!/comm"
    ip link add "port$n" type veth peer name eth0 netns "$!"
    ip link set "port$n" master switch up
    tc qdisc add dev "port$n" "${shape[@]}"
    on "$n" ip link set lo up
    on "$n" ip addr add "10.9.0.$n/24" dev eth0
    on "$n" ip link set eth0 up
    on "$n" tc qdisc add dev eth0 "${shape[@]}"
    name=pc$n
    ((n != 2)) || name=$'<b>x</b>&\e[2J'
    on "$n" python3 -c 'import socket, sys; socket.sethostname(sys.argv[1])' "$name"
    mkdir "tmp$n"
    printf '#!/bin/bash\nTMPDIR=%s exec nsenter -t %s -n -u %q "$@"\n' "$work/tmp$n" "$!" "$P2PDI" >"p2pdi$n"
    chmod +x "p2pdi$n"
done

# lead ARGUMENT...: starts the leader, and sets $join to the arguments of the command that it prints.
lead() {
    rm -f ./*.log ./*.err
    P2PDI=$work/p2pdi1 start leader experiment "$@"
    while read -r -t "$patience" -u "${out[leader]}" -a join; do
        [[ ${join[0]-} != p2pdi ]] || break
    done
    join=("${join[@]:1}")
    [[ ${join[2]-} == 10.9.0.1:*/* ]] || fail "no command for the others: ${join[*]}"
}
# come N...: these hosts join, one after the other. So the first one gets P1.
come() {
    for n; do
        P2PDI=$work/p2pdi$n start "guest$n" "${join[@]}"
        says leader.err "(10.9.0.$n) has joined"
    done
}
gone() { for n in "${@:2}"; do ended "guest$n" "$1"; done; }
# No process and no file of an experiment is left on these hosts.
clean() {
    for n; do
        ! grep -qsaF "$work/tmp$n" /proc/[0-9]*/cmdline || fail "processes are left on host $n"
        [[ -z $(ls -A "tmp$n") ]] || fail "files are left on host $n: $(ls -A "tmp$n")"
    done
}
# said FILE TEXT...: like has, wherever the lines are broken.
said() { tr -s ' \n' ' ' <"$1" >one-line && has one-line "${@:2}"; }
