#!/bin/bash
# After its last command, a script serves on while others download from it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

notice='still serving other peers'
offering holder 8601

# downloader NAME RATE LINES: a script that has got RFC 8601, and offers RFC 8602 with so many lines.
downloader() {
    document "$1.rfcs" 8602 "$3"
    start_peer "$1" --search=no --up "$2"
    offer "$1" 1
    say "$1" 'get 8601'
    event "$1" complete
}

# Lets curl get RFC 8602 from the last peer, as `taken`.
begin_upload() {
    rm -f taken
    (
        for fd in "${in[@]}"; do exec {fd}>&-; done
        exec curl -sN --noproxy '*' -o taken "http://$at/rfc/8602.txt"
    ) &
    taker=$!
    eventually test -s taken
}

# An upload of about five seconds ends whole.
downloader whole 15k 2000
begin_upload
ended whole 0
wait "$taker" || fail "the upload was cut"
cmp taken whole.rfcs/rfc8602.txt
[[ $(grep -c "$notice" whole.err) == 1 ]] || fail "the script does not say once that it waits"
has_not whole.log "$notice"

# The further uploads would take over ten minutes.
for word in quit leave; do
    downloader $word 1k 20000
    begin_upload
    say $word $word
    ended $word 0
    has_not $word.err "$notice"
done

# A signal during the wait keeps the script's status. Before the wait, the status is the signal's.
while read -r name status command; do
    downloader "$name" 1k 20000
    begin_upload
    say "$name" "$command"
    close_input "$name"
    ((status == 143)) || says "$name.err" "$notice"
    kill -TERM "${pid[$name]}"
    ended "$name" "$status"
done <<'END'
succeeded 0 status
failed 1 wait rfcs 9 timeout 0
unfinished 143 sleep 1h
END
has_not unfinished.err "$notice"

# Without an upload, only a script that has waited for peers and has downloaded serves on.
expect 0 plain peer "${asked[@]}" -c 'register; get 8601'
has_not plain.err "$notice"
expect 0 asker peer "${asked[@]}" -c 'register; wait peers 1; rfcquery'
has_not asker.err "$notice"
expect 0 member peer "${asked[@]}" -c 'register; wait peers 1; get 8601'
has member.err "$notice"

# The advice about `hold` says where the commands go if they came through standard input.
echo hold | "$P2PDI" peer --batch "${asked[@]}" >piped.log 2>piped.err
has piped.err "-c 'COMMANDS; hold' </dev/null"

# The wait has a limit. Each try moves the script's clock on by half a minute.
later() {
    python3 -c 'import mmap
with open("clock", "r+b") as f:
    memoryview(mmap.mmap(f.fileno(), 8)).cast("q")[0] += 30_000_000'
    "$@"
}
has_begun_upload() { grep -q 'Accept-Ranges' limited.err; }
has_exited() { ! kill -0 "${pid[limited]}" 2>/dev/null; }
document limited.rfcs 8602 20000
with_stopped_clock start_peer limited --search=no --trace
offer limited 1
say limited pause '-get 8601' 'limit up 1k' pquery
event limited peers
exec {upload}<>"/dev/tcp/${at/://}"
printf 'GET /rfc/8602.txt HTTP/1.1\r\nHost: %s\r\n\r\n' "$at" >&$upload
eventually has_begun_upload
close_input limited
says limited.err "$notice"
eventually later has_exited
ended limited 0
has limited.err 'uploads may be interrupted'
