#!/bin/bash
# Several computers use one home on NFS at the same time, and never share a database.
here=$(realpath "$(dirname "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

export HOME=$work/home LAB_NFS=yes
unset XDG_STATE_HOME XDG_CONFIG_HOME
state=$HOME/.local/state/p2pdi
mkdir home
cc -D_GNU_SOURCE -shared -fPIC -o lab.so "$here/../helpers/preload/lab_computer.c"
printf '#!/bin/bash\nLD_PRELOAD=%q exec %q "$@"\n' "$work/lab.so ${LD_PRELOAD-}" "$(respecting_modes)" >p2pdi.lab
chmod +x p2pdi.lab

# on HOST COMMAND...: the programs that it starts run on that computer.
on() { LAB_HOST=$1 P2PDI=$work/p2pdi.lab "${@:2}"; }

declare -A port id
# log_in HOST...: starts a peer on each, all at once. Sets ${port[HOST]} and ${id[HOST]}.
log_in() {
    local host
    for host; do on "$host" start "$host" peer --batch --json --rs "$rs" --listen 127.0.0.1:0 --share library; done
    for host; do
        event "$host" listening
        port[$host]=$(field port)
        offer "$host" 1
        id[$host]=$(field peer)
        indexed "127.0.0.1:${port[$host]}"
    done
}

# sees_own_peer HOST
sees_own_peer() {
    on "$1" expect 0 status status
    has status.log "http://127.0.0.1:${port[$1]}/"
}

slots() { find "$state" -name 'host-*' -printf '%f\n' | sort | xargs; }

document source 8601
start_rs rs
on lab1 expect 0 update update --from source --share library

echo "another computer's peer does not count, but the remembered library does"
log_in lab1
on lab2 expect 0 status status
has status.log 'not running' "$work/library, with 1 RFC"
BROWSER=true on lab2 start open open --json
event open page
[[ $(field url) != *":${port[lab1]}/" ]] || fail "open shows the other computer's peer"
has open.err "press Ctrl-C to stop"
kill "${pid[open]}"
ended open 143

echo 'each computer has a peer and databases of its own'
log_in lab2
[[ ${id[lab1]} != "${id[lab2]}" ]] || fail 'both peers have one id'
ls "$state"/{,host-2/}{library-*/{cards,search}.db,peer-*/hashes.db} >/dev/null
sees_own_peer lab1
sees_own_peer lab2
on lab2 expect 0 top top --json
has top.log "${port[lab2]}"
on lab2 expect 6 twice peer --rs "$rs" --share library -c status
has twice.err 'another p2pdi process is already sharing it' "(process ${pid[lab2]}"

echo 'a computer with the same name is told apart by its boot id'
mkdir -p clone/proc/sys/kernel/random
echo 1234 >clone/proc/sys/kernel/random/boot_id
P2PDI_SYSTEM_ROOT=$work/clone on lab1 expect 0 status status
has status.log 'not running'

echo 'the computer that exports the home takes a slot, too'
LAB_NFS=no on exporter expect 0 status status
has status.log 'not running'

echo 'a named state directory is refused, unless the shared configuration names it'
on lab1 expect 0 named search document --state "$state"
on lab2 expect 6 named search document --state "$state"
has named.err 'is in use by p2pdi on lab1'
on lab2 expect 6 named top --state "$state" "${port[lab2]}"
has named.err 'is in use by p2pdi on lab1'
mkdir -p home/.config/p2pdi
echo "state = $state" >home/.config/p2pdi/config
sees_own_peer lab2
rm home/.config/p2pdi/config

echo 'a read-only home keeps the computers apart, too'
rm -r "$state/host-3"
chmod a-w "$state" "$state/hosts"
sees_own_peer lab1
sees_own_peer lab2
on lab3 expect 0 status status
has status.log 'not running'
on lab3 expect 0 search search document
has search.log 8601
chmod u+w "$state" "$state/hosts"

echo "a server keeps its records beside another computer's peer, and a second server runs, too"
for host in lab2 lab3; do
    on $host start rs_$host rs --json --listen 127.0.0.1:0
    event rs_$host listening
    test -e "$state/rs/records.db"
done
test -e "$state/host-2/rs/records.db"

echo 'a list that one computer has seen makes the others refuse an older one'
signer librarian
sign source
cp -a source older
document source 8602
sign source
on lab2 expect 0 newer status --share source --trust "$signer"
on lab1 expect 0 older status --share older --trust "$signer"
has older.err 'older than'

echo 'a computer keeps its slot while its peer runs; a change of seats keeps id and index'
indexes() { find "$state" -name search.db -printf '%p %i\n' | sort; }
before=$(indexes)
ended lab1 0
sees_own_peer lab2
on lab2 expect 6 twice peer --rs "$rs" --share library -c status
log_in lab3
kill -KILL "${pid[lab2]}"
ended lab2 137
log_in lab4
[[ ${id[lab3]} == "${id[lab1]}" && ${id[lab4]} == "${id[lab2]}" ]] || fail "the ids have changed: ${id[*]}"
[[ $(indexes) == "$before" ]] || fail 'an index was made anew'

echo 'the old indexes of a slot go, but only when no computer holds it'
age() { find "$1" -exec touch -c -d '100 days ago' {} +; }
second_index=$(dirname "$(grep -l "$work/source" "$state"/host-2/library-*/path)")
age "$second_index"
sees_own_peer lab3
test -e "$second_index"
ended lab4 0
sees_own_peer lab3
test ! -e "$second_index"
ls "$state"/host-2/{library-*/search.db,peer-*/cookie} >/dev/null
ended lab3 0

echo 'computers that start at once take the first slots of a new state directory'
export XDG_STATE_HOME=$work/fresh/state
state=$XDG_STATE_HOME/p2pdi
log_in lab{5..8}
[[ $(slots) == 'host-2 host-3 host-4' ]] || fail "four computers have made: $(slots)"
for host in lab{5..8}; do ended "$host" 0; done
unset XDG_STATE_HOME

echo 'a peer keeps its id and port while another computer holds the first slot'
export HOME=$work/seats
state=$HOME/.local/state/p2pdi
mkdir seats
log_in seat
ended seat 0
first=${id[seat]}:${port[seat]}
is_first() { [[ ${id[$1]}:${port[$1]} == "$first" ]] || fail "$1 has ${id[$1]}:${port[$1]}, not $first"; }
on desk start mcp mcp --share library --rs "$rs"
say mcp '{"jsonrpc":"2.0","id":1,"method":"ping"}'
read -r -t "$patience" -u "${out[mcp]}" _
log_in seat
is_first seat
sees_own_peer seat

echo "look-ups take the library of another computer's peer, if it exists here"
on desk expect 0 status status
has status.log 'not running' "$work/library, with 1 RFC"
mv library unseen
on desk expect 0 status status
has status.log 'rfcs has no RFCs'
mv unseen library

echo 'the computer in the first slot can start the later peer'
log_in desk
sees_own_peer desk
sees_own_peer seat
for name in mcp desk seat; do ended $name 0; done

echo 'a directory that 1.6.0 has left in a further slot is found, and a later peer does not displace it'
rm -r "$state"/host-2/peer-* "$state"/peer-*/process
mkdir "$state/host-3"
mv "$state"/peer-* "$state/host-3"
log_in seat
is_first seat
log_in desk
for name in desk seat; do ended $name 0; done
mkdir "$state/$(basename "$state"/host-3/peer-*)" # as after a `verify` in the first slot
log_in desk
is_first desk
ended desk 0

echo 'the locks at the default place do not keep a peer from following the note "moved"'
export HOME=$work/moving
mkdir moving
on lab1 expect 0 status status
XDG_STATE_HOME=$work/moved on lab1 expect 0 update update --from source --share library
log_in lab1 lab2
ls moved/p2pdi/{,host-2/}peer-*/cookie >/dev/null

echo 'on a local disk the name of the computer does not matter'
export HOME=$work/local LAB_NFS=no
mkdir local
log_in laptop
on container expect 0 status status
has status.log "http://127.0.0.1:${port[laptop]}/"
[[ -z $(find local -name 'host*') ]] || fail 'a local disk has got slots'
echo lab1 >local/hosts
on laptop expect 0 status status --state local
cmp local/hosts <<<lab1 || fail "a user's own file has changed"
