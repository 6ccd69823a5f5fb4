#!/bin/bash
# The programs of the original experiment work with ours, in each role (docs/ORIGINAL.md).
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
tool=$(dirname "$0")/../helpers/original.py

# original NAME ARGUMENT...: a stand-in in the background; sets $port to what it prints.
original() {
    local name=$1
    shift
    mkfifo "$name.port"
    python3 "$tool" "$@" >"$name.port" 2>"$name.err" &
    pid[$name]=$!
    read -r -t "$patience" port <"$name.port" || fail "$name does not start"
}

# same DIR FIRST LAST: it has these documents and no others.
same() {
    local dir=$1 number count=0
    for ((number = $2; number <= $3; number++, count++)); do
        cmp "$dir"/*"$number"*.txt "truth/rfc$number.txt"
    done
    [[ $(find "$dir" -name '*.txt' | wc -l) == "$count" ]] || fail "$dir has not $count documents"
}

mkdir theirs theirs.rfcs mixed
for ((i = 91001; i <= 91006; i++)); do document truth "$i"; done
for i in 91001 91002 91003; do cp "truth/rfc$i.txt" "theirs/${i}_Title of $i.txt"; done

# 1. Their peers, and our registration server.
start_rs rs
original peer1 peer "${rs#*:}" theirs
start_peer ours
cp truth/rfc9100[4-6].txt ours.rfcs
offer ours 3
expect 0 list peers --rs "$rs"
has list.log original "$port"
for pattern in all 91002 Title; do
    expect 0 ls ls "$pattern" --rs "$rs"
    has ls.log 'Title of 91002'
done
expect 0 get get all --rs "$rs" --share got.rfcs --state got.state
same got.rfcs 91001 91006
python3 "$tool" get "${rs#*:}" 39999 theirs.rfcs
same theirs.rfcs 91001 91006

python3 "$tool" slow "${rs#*:}"

# 2. Their registration server, and peers of both kinds.
original rs2 rs
rs=127.0.0.1:$port
original_rs=$port
# Without --classic its silence leads to the option, and it lists nothing of ours.
echo register >register.batch
with_factor 1 "$P2PDI" peer --rs "$rs" --listen 127.0.0.1:0 --share got.rfcs --state framed.state \
    --batch=register.batch >framed.log 2>framed.err &
pid[framed]=$!
printf 'caf\xe9\n' >theirs/91000_Not\ UTF-8.txt
original peer2 peer "$port" theirs
start_peer ours2 --classic
cp truth/rfc9100[4-6].txt ours2.rfcs
offer ours2 3
expect 0 list2 peers --classic --rs "$rs"
has list2.log "${at#*:}" "$port"
with_factor 2 expect 0 ls2 ls --classic --rs "$rs"
has ls2.log 'Title of 91002' 91005
with_factor 2 expect 0 get2 get all --classic --rs "$rs" --share got2.rfcs --state got2.state
same got2.rfcs 91001 91006
has get2.err 'RFC 91000 but did not send it' 'only send UTF-8'
rm theirs/91000_*
say ours2 keepalive
say ours2 leave
event ours2 left
expect 0 list3 peers --classic --rs "$rs"
has_not list3.log "${at#*:}"

# What a peer of theirs holds now is what comes, not what it held before.
cp truth/rfc91004.txt "theirs/91001_Title of 91001.txt"
expect 0 get3 get 91001 --classic --rs "$rs" --share got3.rfcs --state got3.state
cmp got3.rfcs/rfc91001.txt truth/rfc91004.txt

# Asking and downloading leave no record.
status=0
wait "${pid[framed]}" || status=$?
unset "pid[framed]"
((status == 3)) || fail "a peer without --classic ends with $status"
has framed.err --classic
python3 "$tool" records "$original_rs" | sort >records.log
printf '%s\n' "$port 1" "${at#*:} 0" | sort | diff - records.log

# A peer that comes back at another port does not revive its old record.
expect 0 back1 peer --classic --rs "$rs" --listen 127.0.0.1:0 --share got3.rfcs --state back.state \
    --announce 20001 --batch=register.batch
expect 0 back2 peer --classic --rs "$rs" --listen 127.0.0.1:0 --share got3.rfcs --state back.state \
    --announce 20002 --batch=register.batch
python3 "$tool" records "$original_rs" >records.log
has records.log '20001 0' '20002 0'
expect 0 doctor doctor --classic --rs "$rs" --listen 127.0.0.1:0 --share got2.rfcs --state doctor.state

# Its peers read 4,096 bytes of the list.
original rs3 rs full
expect 3 full peer --classic --rs "127.0.0.1:$port" --share got3.rfcs --state full.state \
    --batch=register.batch
has full.err 'list is full'
original rs4 rs full twice
expect 3 twice peer --classic --rs "127.0.0.1:$port" --share got3.rfcs --state twice.state \
    --batch=register.batch
has twice.err 'list is full'

# A document over the limit is named as too large, and not as one that nobody has.
start_rs large_rs
mkdir large
head -c $(((16 << 20) + 1)) /dev/zero | tr '\0' x >large/91007_Large.txt
original large_peer peer "${rs#*:}" large
"$P2PDI" get 91007 --rs "$rs" --share got.rfcs --state large.state 2>large.err && fail "it has come"
has large.err 'RFC 91007' 'limit'

say ours quit
ended ours 0
say ours2 quit
ended ours2 0
