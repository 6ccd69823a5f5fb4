#!/bin/bash
# What a guest does not let a leader do, and what a leader does not let strangers do.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"

python3 "$here/../helpers/leader.py" "$P2PDI"

for wrong in 127.0.0.1 127.0.0.1:9 127.0.0.1/code :9/code; do
    expect 2 form experiment --join "$wrong"
    has form.err 'HOST:PORT/CODE'
done
expect 2 many experiment --machines 62
has many.err 'at most 60 other computers'
expect 2 few experiment --machines 4 --peers 3

start leader experiment --machines 2 --peers 2 --files 1 --task 1 --json
event leader invitation
invitation=$(field join)
code=${invitation#*/} port=${invitation%/*}
port=${port##*:}

# ask LINE...: sends them in one piece, and prints the answers until the leader closes the connection.
ask() {
    printf '%s\n' "$@" >question
    exec {leader}<>"/dev/tcp/127.0.0.1/$port"
    cat question >&"$leader"
    timeout "$patience" cat <&"$leader"
    exec {leader}>&-
}
# After a wrong code, even the right one has to wait. Without a token nobody gets a document.
[[ $(ask $'join 1 000000\ta\tb' "join 1 $code"$'\ta\tb' 'fetch 1 0') == $'refused the code is wrong\nwait' ]] ||
    fail 'a wrong code slows nothing down'
[[ -z $(ask 'fetch 0 0') ]] || fail 'a free place has a token'

# A guest waits that time out. Capital letters make no difference.
expect 0 guest experiment --join "127.0.0.1:$port/${code^^}"
has guest.log Centralised
ended leader 0
has leader.log '"event":"experiment"' '"peers":["P1"]'

start second experiment --machines 2 --task best --up 2m --json
event second invitation
[[ $(field join) != */$code ]] || fail 'the code is the same again'

# A guest that is alone with the leader has most to store. It stays within what it has shown.
invitation=$(field join) most=0
mkdir tmp
TMPDIR=$work/tmp start alone experiment --join "127.0.0.1:${invitation##*:}"
says alone.err 'uses at most'
end=$((SECONDS + 2 * patience))
while [[ -n $(ls -A tmp) ]]; do
    ((SECONDS < end)) || fail "its files stay"
    used=$({ du -s -B1 tmp 2>/dev/null || true; } | cut -f1)
    ((used < most)) || most=$used
    sleep 0.05
done
ended alone 0
ended second 0
shown=$(grep -o 'uses at most [0-9.]* [kM]' alone.err | cut -d' ' -f4,5 | tr -d ' ' | tr k K | numfmt --from=si)
echo "shown $shown, used $most"
((most > 1000000 && most <= shown)) || fail "the guest has shown $shown bytes, and used $most"

# The leader's documents grow after it has announced them.
TMPDIR=$work/tmp start third experiment --machines 2 --peers 2 --files 1 --task 1 --json
event third invitation
invitation=$(field join)
for file in tmp/*/source/*; do echo 'One more line.' >>"$file"; done
close_input third
expect 5 cheated experiment --join "127.0.0.1:${invitation##*:}"
has cheated.err 'does not match the size announced by the leader'
ended third 1
has third.log 'has left: the size of RFC 9000'
