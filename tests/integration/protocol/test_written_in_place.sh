#!/bin/bash
# Whoever writes over a document while it is served: no answer names another checksum than that of its own bytes.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document b.rfcs 8609
document b.rfcs 8610 700000
cp b.rfcs/rfc8610.txt before.txt
start_rs rs
start_peer b
offer b 2

# ask N: sends a GET of that document; the answer is read from $fd, its first part is in head.log.
ask() {
    exec {fd}<>"/dev/tcp/${at%:*}/${at#*:}"
    printf 'GET /rfc/%s.txt HTTP/1.0\r\n\r\n' "$1" >&"$fd"
    : >head.log
    while IFS= read -r -t "$patience" line <&"$fd" && [[ $line != $'\r' ]]; do echo "$line" >>head.log; done
}
# sums: the checksum that the answer names, and that of its body.
sums() {
    sed -n 's/^ETag: "\(.*\)"\r$/\1/p' head.log
    timeout "$patience" cat <&"$fd" | sha256sum | cut -d' ' -f1
    exec {fd}>&-
}
same() {
    mapfile -t sum < <(sums)
    [[ ${sum[0]} == "${sum[1]}" ]] || fail "a body of checksum ${sum[1]} came as ${sum[0]}"
}

ask 8609
has head.log ' 200 '
same
old=${sum[0]}
exec {writer}<>b.rfcs/rfc8609.txt # stays open, as while a large file is copied
printf 'NEW' >&"$writer"
ask 8609
has head.log ' 503 ' 'Retry-After: '
exec {fd}>&- {writer}>&-
for ((i = 0; i < patience * 10; i++)); do
    ask 8609
    grep -q ' 200 ' head.log && break
    exec {fd}>&-
    sleep 0.1 # as a client does that is told to come back
done
same
[[ ${sum[0]} != "$old" ]] || fail 'the old text came once more'

# While it is being sent: the client has read the head, the rest waits for it.
ask 8610
has head.log ' 200 '
printf 'END' | dd of=b.rfcs/rfc8610.txt bs=1 seek=20000000 conv=notrunc status=none
timeout "$patience" cat <&"$fd" >part.txt
exec {fd}>&-
size=$(stat -c %s part.txt)
((size < $(stat -c %s before.txt))) || fail 'all of it came, though it changed meanwhile'
cmp -n "$size" part.txt before.txt
