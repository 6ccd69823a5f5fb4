#!/bin/bash
# Types the commands of the README's "Three terminals" and "A team", and of the two tasks in docs/EXPERIMENT.md, in their
# order and with one home. The texts are small and generated; LIBRARY=~/rfcs takes real ones.
# shellcheck disable=SC2016 # backquotes of Markdown
if [[ -z ${TOP-} ]]; then
    unshare -rn true 2>/dev/null || { echo "no network namespaces here"; exit 77; }
    TOP=$(realpath "$(dirname "$0")/../../..") exec unshare -rn "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
script -qec true /dev/null </dev/null >/dev/null 2>&1 || { echo "no pseudo-terminal here" && exit 77; }

ip link set lo up
unset P2PDI_DEFAULT_RS
export HOME=$work/home PATH=$work:$PATH
mkdir home
ln -s "$P2PDI" p2pdi
for n in 90001 90002; do document rfcs $n 20; done
if [[ -n ${LIBRARY-} ]]; then
    ln -s "$LIBRARY" source
    patience=300
else
    for n in {8600..8659}; do document source "$n" 20; done
fi
terminal() { tmux -f /dev/null -S socket "$@"; }
daemons=("$(terminal new-session -d -s idle -P -F '#{pid}' cat)")

shows() { terminal capture-pane -p -t "$1:" >screen.log && grep -qE -e "$2" screen.log; }
has_ended() { ! terminal has-session -t "=$1" 2>/dev/null; }
# A peer keeps the companions that it receives in .p2pdi.
has_all() { diff -qr -x .p2pdi -x rfc-index.txt -x errata.json "$1" "$2" >/dev/null; }
quit() { for name; do terminal send-keys -t "$name:" q y && eventually has_ended "$name"; done; }

# section FILE HEADING COUNT: sets $text, and $commands to its COUNT indented lines.
section() {
    text=$(awk -v heading="$2" '/^#/ {on = index($0, heading)} on' "$TOP/$1")
    mapfile -t commands < <(sed -n 's/^    //p' <<<"$text")
    ((${#commands[@]} == $3)) || fail "$2 has ${#commands[@]} commands"
    began=$SECONDS
}

open() {
    terminal new-session -d -s "$1" -x 100 -y 40 "$2"
    eventually shows "$1" 'Peer index'
}

# press KEY ANSWER NAME...: the page must name that key.
press() {
    [[ $text == *"\`$1\`"* ]] || fail "the page does not name the key $1"
    for name in "${@:3}"; do terminal send-keys -t "$name:" "$1"; done
    for name in "${@:3}"; do eventually shows "$name" "$2"; done
}

join() {
    press r 'registered as peer' "$@"
    press p '(is|are) active' "$@"
    press i 'answered' "$@"
}

begin_task() {
    bash -ec "${commands[0]}"
    for name in p{0..5}; do open "$name" "${commands[1]/p0/$name}"; done
    join p{0..5}
}

section README.md 'Three terminals' 4
open rs "${commands[0]}"
open holder "${commands[1]}"
eventually shows holder 'registered +TTL'
open mine "${commands[2]}"
join mine
press D '2 of 2 done' mine
has_all rfcs mine
timeout "$patience" bash -c "${commands[3]}"
has_all rfcs "${commands[3]##* }"
quit mine holder rs

# A directory stands for the RFC Editor, and each further machine is another home.
section README.md 'A team' 4
commands=("${commands[@]//HOST/127.0.0.1}")
mkdir second laptop
bash -c "${commands[0]} --from $work/source/" >update.log 2>&1
open rs "${commands[1]}"
open first "${commands[2]}"
open second "export HOME=$work/second XDG_STATE_HOME=; ${commands[2]}"
eventually has_all home/rfcs second/rfcs
[[ -s second/rfcs/rfc8601.txt ]] || fail "the mirror is empty"
for name in rfc-index.txt errata.json; do
    [[ ! -e home/rfcs/$name ]] || eventually cmp -s {home/rfcs,second/rfcs/.p2pdi}/"$name"
done
ln -s "$P2PDI" laptop/p2pdi
open laptop "cd laptop; export HOME=$work/laptop XDG_STATE_HOME=; ${commands[3]}"
eventually shows laptop 'registered +TTL.*via tunnel'
quit laptop second first rs

section docs/EXPERIMENT.md 'two tasks by hand' 1
open rs "${commands[0]}"
section docs/EXPERIMENT.md 'Task 1' 3
begin_task
shows p0 'P2P-DI +peer [0-9]'
id=$(awk 'NR == 1 {print $3}' screen.log)
for name in p{1..5}; do terminal send-keys -t "$name:" "${commands[2]/ID/$id}" Enter; done
for name in p{1..5}; do eventually has_all task1/{p0,"$name"}; done
quit p{0..5}
echo "task 1: $((SECONDS - began)) s"

section docs/EXPERIMENT.md 'Task 2' 3
begin_task
press D . p{0..5}
for name in p{0..5}; do eventually has_all task1/p0 "task2/$name"; done
echo "task 2: $((SECONDS - began)) s"
timeout "$patience" bash -c "${commands[2]}" >batch.log 2>&1
has_all task1/p0 task2/p6
quit p{0..5} rs
