#!/bin/bash
# Without --rs, a program finds a registration server in its own network, and nowhere else.
# The machines are network namespaces with one cable each to a switch in this one.
if [[ -z ${FIND_SERVER-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    FIND_SERVER=1 exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
program=$P2PDI

ip link set lo up
ip link add br0 type bridge mcast_snooping 0
ip link set br0 up

# machine NAME [ADDRESS]: one that runs p2pdi as ./NAME, and other commands by `at NAME`.
machine() {
    unshare -n sleep infinity &
    pid[$1]=$!
    eventually is_apart "${pid[$1]}"
    ip link add "$1" type veth peer name eth0 netns "${pid[$1]}"
    ip link set "$1" master br0 up
    at "$1" ip link set lo up
    # Its IPv6 address is good at once.
    at "$1" sh -c 'echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad' 2>/dev/null || true
    [[ -z ${2-} ]] || at "$1" ip addr add "$2" dev eth0
    at "$1" ip link set eth0 up
    printf '#!/bin/bash\nunset P2PDI_DISCOVER P2PDI_DEFAULT_RS\nexec nsenter -t %s -n %q "$@"\n' "${pid[$1]}" "$program" >"$1"
    chmod +x "$1"
}
at() {
    local name=$1
    shift
    nsenter -t "${pid[$name]}" -n "$@"
}
# on MACHINE COMMAND...: start, expect and the like with the program of that machine.
on() {
    P2PDI=$work/$1
    shift
    "$@"
    P2PDI=$program
}

machine alpha
machine beta 10.9.0.2/24
machine gamma 10.9.0.3/24
document own.rfcs 8601

# Nobody answers. A peer that may use any server goes on looking for one.
on beta expect 3 nobody peers
has nobody.err 'found on this machine or the local network' 'p2pdi rs'
on gamma start willing peer --json --trace --discover --share own.rfcs --state "$work/willing.state"
event willing error

# The server starts before its network is there.
at alpha ip link set eth0 down
on alpha start rs rs --listen :7000 --state "$work/rs.state" --json
event rs listening
at alpha ip addr add 10.9.0.1/24 dev eth0
at alpha ip link set eth0 up
event willing registered

on gamma expect 0 status status --json --state "$work/willing.state"
has status.log '"rs":"10.9.0.1:7000"'

# `peers` asks it, and names it. So it does on the server's own machine.
for machine in alpha beta; do
    on $machine expect 0 peers peers
    has peers.err 'using the registration server 10.9.0.1:7000'
    has peers.log '10.9.0.3'
done

# Without approval no other command uses it, and each says how to.
echo 'See RFC 8601.' >cites.c
document checked.rfcs 8601
while read -r status command; do
    # shellcheck disable=SC2086 # words
    P2PDI_STATE=$work/get.state on beta expect "$status" refused $command
    has refused.err '--rs 10.9.0.1:7000 or --discover'
done <<END
3 read 8601
3 info 8601
3 diff 8601 8602
3 search document
3 check cites.c
3 ls
4 open
3 verify --repair --share checked.rfcs
3 get all --share new.rfcs
3 get 8601 --share new.rfcs
END
has refused.err 'try: add --rs 10.9.0.1:7000'
[[ ! -e new.rfcs/rfc8601.txt ]] || fail 'get stores the text of a stranger'

# The doctor names it.
on beta expect 0 doctor doctor --state "$work/doctor.state" --share own.rfcs
has doctor.log 'ok      server     10.9.0.1:7000' 'try: p2pdi doctor --rs 10.9.0.1:7000'

# None of them has registered, or contacted the peer.
at alpha curl -fsS --noproxy '*' -o records http://10.9.0.1:7000/ # the page lists inactive peers, too
has records 10.9.0.3:
has_not records 10.9.0.2:
at alpha curl -fsS --noproxy '*' -o /dev/null "http://10.9.0.3:$(grep -m1 '"listening"' willing.log | grep -oP '"port":\K\d+')/?last"
has_not_yet willing.err '/?last' 10.9.0.2

# --discover approves it.
on beta expect 0 get get 8601 --discover --share new.rfcs --state "$work/get.state"
has get.err '10.9.0.1:7000'
cmp own.rfcs/rfc8601.txt new.rfcs/rfc8601.txt
says rs.err 'peer 2 at 10.9.0.2:'

# A peer does not register there by itself.
on beta start shy peer --json --share own.rfcs --state "$work/shy.state"
event shy error
has shy.err '127.0.0.1:65423' '--discover'
on beta expect 0 one peers
has_not one.log '10.9.0.2 '

# The question is turned off, or not needed.
on beta expect 3 off peers --discover=no
has_not off.err 'network'
on beta expect 3 named peers --rs 10.9.0.2:7000
has_not named.err 'network'

# It answers each question once, and nothing else (docs/PROTOCOL.md).
cat >ask.py <<'END'
import select, socket, struct, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
link = struct.pack("4s4si", b"", b"", socket.if_nametoindex("eth0"))
s.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, link)
for text in sys.argv[1:]:
    s.sendto(text.encode() + b"\r\n", ("239.255.80.50", 65423))
while select.select([s], [], [], 1)[0]:
    print(s.recv(100).decode().strip())
END
at beta python3 ask.py 'DISCOVER 5e1f00c0ffee0001 P2P-DI/9.9' 'PQUERY P2P-DI/1.0' '' \
    'DISCOVER 5e1f00c0ffee0002 P2P-DI/1.0' 'DISCOVER 5e1f00c0ffee0002 P2P-DI/1.0' >asked
[[ $(<asked) == 'RS 5e1f00c0ffee0002 7000 P2P-DI/1.0' ]] || fail "it answers: $(<asked)"

# Another server answers, too. Programs on its machine ask no further.
on gamma start second rs --state "$work/second.state" --json
event second listening
says second.err 'on other machines: p2pdi peer --rs 10.9.0.3'
hears_both() { on beta expect 0 two peers && grep -q 'other servers also responded' two.err; }
eventually hears_both
# The question names both servers, and the hint after a refusal recommends neither.
asks_about_both() {
    printf 'n\n' | script -qec "$work/beta get 8602 --share new.rfcs --state $work/get.state" /dev/null >question || true
    grep -q 'other servers also responded' question
}
eventually asks_about_both
sed '/Do you want/q' question >before-answer
has before-answer 10.9.0.1 10.9.0.3 '[y/N]'
has question 'add --rs HOST'
on gamma expect 0 here peers
has_not here.err 'network'
kill -TERM "${pid[second]}"
ended second 143

# One that does not want to be found.
on gamma start hidden rs --discover=no --state "$work/second.state" --json
event hidden listening
on beta expect 0 only peers
has_not only.err 'also responded'

# IPv6 does where there is no IPv4.
machine delta
on delta expect 0 six peers
has six.err '[fe80::' '%eth0]:7000'

# On a terminal, a command asks its user first.
# answers NAME KEY COMMAND: what the user of beta says, and what the command does then.
answers() {
    mkfifo "$1.keys"
    TERM=xterm script -qec "./beta $3 --share own.rfcs --state '$work/$1.state'" /dev/null <"$1.keys" >"$1.screen" &
    pid[$1]=$!
    exec 9>"$1.keys"
    says "$1.screen" '[y/N]'
    echo "$2" >&9
    wait "${pid[$1]}" || true
    unset "pid[$1]"
    exec 9>&-
}
document away.rfcs 8602
on gamma start holder peer --json --rs 10.9.0.1:7000 --share away.rfcs --state "$work/holder.state"
event holder registered
with_factor 1 answers no n "peer -c 'get 8602'"
answers private n "peer -c 'status; register'"
has private.screen 'listening 127.0.0.1:' # other machines cannot read the library
has private.screen 'does not register'    # or a later server here would list an unreachable peer
answers none '' 'get 8602' # Enter alone
[[ ! -e own.rfcs/rfc8602.txt ]] || fail 'a server that was declined is used'
at alpha curl -fsS --noproxy '*' -o records http://10.9.0.1:7000/
has records '<tr><td>3</td>'
has_not records '<tr><td>4</td>'
answers yes y 'get 8602'
cmp away.rfcs/rfc8602.txt own.rfcs/rfc8602.txt
has rs.err 'peer 4 at 10.9.0.2:'
has yes.screen 'share your library' 'Your library is own.rfcs'

# The answer is not saved, but the printed command saves it.
on beta expect 3 again get 8602 --share new.rfcs --state "$work/yes.state"
sh -c "$(sed -n 's/.*permanent, run: //p' yes.screen | tr -d '\r')"
on beta expect 0 again get 8602 --share new.rfcs --state "$work/yes.state"
rm "$XDG_CONFIG_HOME/p2pdi/config"

# The server for assistants asks nobody, even on a terminal, and sends no words there.
call='{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"search","arguments":{"query":"document"}}}'
printf '%s\n\4' "$call" | timeout "$patience" script -qec "./beta mcp --state '$work/mcp.state'" /dev/null >mcp.screen
has mcp.screen '--discover to send your search terms' '"isError":true'
has_not mcp.screen '[y/N]'

# The server moves to another machine. A peer that may use any finds it there.
kill -TERM "${pid[rs]}"
ended rs 143
kill -TERM "${pid[hidden]}"
ended hidden 143
on beta start moved rs --listen :7001 --state "$work/moved.state" --json
event willing registered
has willing.err 'is responding again'
on gamma expect 0 status status --state "$work/willing.state"
has status.log 'using the server 10.9.0.2:7001' 'http://'

# The server moves to another port but keeps its records, so the peer only renews. The commands beside the peer follow it.
kill -TERM "${pid[moved]}"
ended moved 143
on beta start moved rs --listen :7002 --state "$work/moved.state" --json
event moved listening
follows_server() {
    on gamma expect 0 status status --state "$work/willing.state"
    contains status.log 'using the server 10.9.0.2:7002'
}
eventually follows_server
