#!/bin/bash
# `update NUMBER` reads no other texts, and no command reads errata.json twice. They still notice damage.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
[[ -r /proc/self/io ]] || { echo 'the kernel does not count what a process reads'; exit 77; }

mine=(--share rfcs --state state)
limit=2000000

# reads_little ARGUMENT...: the command reads fewer bytes than the limit.
reads_little() (
    expect 0 counted "$@" "${mine[@]}"
    read -r _ bytes <"/proc/$BASHPID/io"
    ((bytes < limit)) || fail "p2pdi $1 reads $bytes bytes"
)

# errata COUNT: an errata.json with that many entries of more than 1,000 bytes.
errata() {
    awk -v count="$1" 'BEGIN {
        for (i = 1; i <= count; i++)
            printf "%s{\"errata_id\":\"%d\",\"doc-id\":\"RFC1\",\"errata_status_code\":\"Verified\",\"notes\":\"%1000s\"}",
                i == 1 ? "[" : ",", i, ""
        print "]"
    }'
}

document stick 1
document stick 2 100000
errata 1 >stick/errata.json
expect 0 first update --from stick --search=no "${mine[@]}"
reads_little update --from stick --search=no 1

errata $((limit / 1000)) >stick/errata.json
expect 0 longer update --from stick --search=no "${mine[@]}"
expect 0 status status "${mine[@]}"
reads_little status
has counted.log 'errata.json, dated'
start_rs rs
reads_little doctor --rs "$rs" --listen :0
rm rfcs/rfc2.txt # `library` reads every text
reads_little library

touch -r rfcs/errata.json mtime
printf x | dd of=rfcs/errata.json conv=notrunc status=none
touch -r mtime rfcs/errata.json
expect 0 damaged status "${mine[@]}"
has damaged.log 'no usable errata.json'
expect 0 unshared library "${mine[@]}"
has unshared.log 'errata.json: '
expect 0 repair update --from stick --search=no 1 "${mine[@]}"
cmp {stick,rfcs}/errata.json
