#!/bin/bash
# The experiment on six hosts: network namespaces on one switch, each with a link of 20 Mbit/s.
if [[ -z ${CLASSROOM-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    CLASSROOM=1 exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

shape=(root tbf rate 20mbit burst 32k latency 100ms)
if ! { ip link add switch type bridge && tc qdisc add dev lo "${shape[@]}"; } 2>/dev/null; then
    echo "no bridges or no traffic shaping here"
    exit 77
fi
ip link set switch up

on() { nsenter -t "${pid[host$1]}" -n -u "${@:2}"; }
# Host N has the address 10.9.0.N, and its temporary files in tmpN. Host 1 leads.
for n in 1 2 3 4 5 6; do
    unshare -n -u sleep 900 &
    pid[host$n]=$!
    until [[ $(<"/proc/$!/comm") == sleep ]]; do :; done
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
    printf '#!/bin/bash\nTMPDIR=%s exec nsenter -t %s -n -u %s "$@"\n' "$work/tmp$n" "$!" "$P2PDI" >"p2pdi$n"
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

echo 'six hosts run all tasks; a wrong code is refused'
lead --machines 6 --files 10 --out all
close_input leader # this is no Enter
P2PDI=$work/p2pdi6 expect 2 wrong experiment --join "${join[2]%/*}/000000"
has wrong.err 'the code is wrong'
come 2 3 4 5 6
ended leader 0
gone 0 2 3 4 5 6
clean 1 2 3 4 5 6
has leader.err 'pc6 (10.9.0.6) has joined: 6 of 6' 'measuring the links' '[4/4] Task 3, swarm: downloading'
said leader.log 'pc1, leader P0' 'pc6 (10.9.0.6) P5' 'signals arrived at most' 'The links allowed'
has guest3.err 'will use at most' '[4/4] Task 3, swarm: downloading'
said guest3.log 'pc3 (10.9.0.3) P2' 'The swarm' 'The links allowed'
(($(wc -l <all/files.csv) == 1 + 10 * (5 + 6 + 6 + 5))) || fail "$(<all/files.csv)"
has all/report.html '&lt;b&gt;x&lt;/b&gt;&amp; [2J (10.9.0.2)'
has_not all/report.html '<b>x'
has_not leader.log $'\e'
has_not leader.err $'\e'
# A busy machine makes links seem slower, never faster. No run can beat the real ones by more than their burst.
python3 - all/report.json <<'END' || fail "$(<all/report.json)"
import json, sys
report = json.load(open(sys.argv[1]))
assert [c["peers"] for c in report["computers"]] == [[f"P{i}"] for i in range(6)]
assert all(0 < c[f"link_{way}_bytes_per_s"] < 4e6 for c in report["computers"] for way in ("up", "down"))
assert all(run["bound_us"] > 0 and run["skew_us"] > 0 for run in report["runs"])
central = report["runs"][0]
assert central["slowest_us"] > (central["wire_bytes"] - 100e3) / 2.5
END

echo 'Enter starts with three hosts; one is unplugged; the others repeat'
lead --machines 6 --files 10 --task best,swarm --up 300k --out unplugged
come 3 4
say leader ''
says guest4.err '[2/2] Task 3, swarm: downloading'
ip link set port4 down
says leader.err 'Repeat the experiment without pc4 (10.9.0.4)?'
has leader.err 'pc4 (10.9.0.4) has been silent'
said unplugged/incomplete-1/report.txt 'incomplete: pc4' 'pc4 (10.9.0.4) P2 P5' 'Distributed (best case)' \
    'swarm: interrupted after'
say leader y
ended leader 0
gone 0 3
gone 1 4
clean 1 3 4
has guest4.err 'the leader is silent'
said unplugged/report.txt 'pc1, leader P0 P2 P4' 'pc3 (10.9.0.3) P1 P3 P5' 'The swarm'
has_not unplugged/report.txt pc4

echo 'a host that the others cannot reach is named; without an answer there is no repeat'
on 3 ip route add prohibit 10.9.0.5
lead --machines 3 --peers 3 --files 2
close_input leader
come 3 5
ended leader 1
gone 1 3 5
clean 1 3 5
has leader.err 'pc5 (10.9.0.5) cannot be reached from pc3 (10.9.0.3)'
has guest5.err 'pc5 (10.9.0.5) cannot be reached from pc3'

echo 'a user leaves before the start and during a run'
lead --machines 3 --peers 3 --up 10k
come 6
kill -INT "${pid[guest6]}"
gone 130 6
says leader.err 'pc6 (10.9.0.6) has left: 1 of 3'
come 3 2
says guest3.err downloading
kill -INT "${pid[guest3]}"
gone 130 3
ended leader 1
gone 1 2
clean 1 2 3 6
has leader.err 'pc3 (10.9.0.3) has left: its user interrupted it'

echo 'the leader is killed'
lead --machines 2 --up 10k
come 6
says guest6.err downloading
kill -KILL "${pid[leader]}"
gone 1 6
clean 6
has guest6.err 'the leader is gone'
