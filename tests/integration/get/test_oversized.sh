#!/bin/bash
# If another peer's index or document is over a limit, each command says so and names the limit.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
tool=$(dirname "$0")/../helpers/oversized.py

# oversized FORM ROWS SIZE: a new registration server with only that peer; sets $asked.
oversized() {
    local name=$1$2
    start_rs "rs.$name"
    mkfifo "$name.port"
    python3 "$tool" "${rs#*:}" "$@" >"$name.port" 2>"$name.err" &
    pid[$name]=$!
    read -r -t "$patience" _ <"$name.port" || fail "$name does not start"
    asked=(--rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/$name.state")
}

# names LIMIT CODE ARGUMENT...: the command names the limit, and blames nothing else.
names() {
    expect "$2" told "${@:3}"
    has told.err "$1"
    has_not told.err 'protocol violation' 'not a peer' 'wrongly' 'later' 'no other peer has any'
}

oversized head 0 100000000
names '64 MiB' 0 ls --rs "$rs"
names '64 MiB' 1 peer -c rfcquery "${asked[@]}"
names '64 MiB' 1 get all "${asked[@]}"

oversized table 100005 100
names 100,000 0 peer -c rfcquery "${asked[@]}"
names 100,000 1 get all "${asked[@]}"

oversized table 1 1000000000
names '256 MiB' 1 get all "${asked[@]}"

oversized pickle 200000 0
names '4 MiB' 0 ls --rs "$rs"
names '4 MiB' 1 get all "${asked[@]}"

# A pickle below the limit is read, however many rows it has.
oversized pickle 60000 0
expect 0 ls ls 60000 --rs "$rs"
has ls.log T60000
