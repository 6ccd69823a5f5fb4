#!/bin/bash
# Produces each exit code of the manual and checks the message that comes with it.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering b 8609 8610 8611
b=$at

# 0, in text and as events
expect 0 get0 get 8609 "${asked[@]}"
cmp a.rfcs/rfc8609.txt b.rfcs/rfc8609.txt
has get0.err "RFC 8609 from $b" '1 file,'
expect 0 again get 8609 "${asked[@]}" --json
has again.log '"event":"complete"' '"files":0'

# 0: `help get` means `get --help`
expect 0 help1 help get
expect 0 help2 get --help
cmp help1.log help2.log
expect 0 help3 --help get
cmp help1.log help3.log

# 2: a misspelt topic does not yield another page
expect 2 topic man evnts
has topic.err 'no such page'

# 1: some came, some did not
expect 1 get1 get 8610 9999 "${asked[@]}"
cmp a.rfcs/rfc8610.txt b.rfcs/rfc8610.txt
has get1.err 'RFC 9999 failed' "$b" '1 of 2 RFCs failed (9999)' '  try: '
expect 1 wait1 peer -c 'register; wait peers 1; wait peers 5 timeout 0.2' "${asked[@]}"
has wait1.err 'wait: only 1 of 5 peers' 'timed out'

# 2: options, configuration, batch commands
expect 2 bare
has bare.err 'no command specified' '  try: p2pdi --help'
expect 2 command gte 8609
has command.err 'unknown command' '  try: p2pdi get'
expect 2 script peer -c 'register; gte 1' "${asked[@]}"
has script.err "-c: unknown batch command 'gte'" '  try: get'
has_not script.err listening
has_not script.err 'any later commands'
# A failed script names the first command that it has left.
failing='wait rfcs 999 timeout 0'
expect 1 left peer -c "$failing; status; peers" "${asked[@]}"
has left.err "skipped 'status' and any later commands"
printf '%s\n' "$failing" '' '# a comment' peers >left.txt
"$P2PDI" peer --batch "${asked[@]}" <left.txt &>piped.err && fail "the script succeeds"
has piped.err "skipped 'peers' and any later commands"
expect 1 none_left peer -c "-$failing; $failing; # a comment" "${asked[@]}"
has_not none_left.err 'any later commands'
expect 0 language help batch
has language.log '  get N...' '  quit'
expect 0 helps peer -c 'help; ?' "${asked[@]}"
(($(grep -c '  quit' helps.log) == 2)) || fail "help does not list: $(<helps.log)"
expect 0 helpjson peer --json -c help "${asked[@]}"
has_not helpjson.log quit
has helpjson.err '  quit'
expect 2 both peer --batch=one two "${asked[@]}"
has both.err '--batch=FILE together with a file argument'
expect 2 renew peer -c keepalive "${asked[@]}"
has renew.err 'not registered' '  try: register first'
mkdir -p "$XDG_CONFIG_HOME/p2pdi"
printf '# mine\n\nworker = 3\n' >"$XDG_CONFIG_HOME/p2pdi/config"
expect 2 config ls
has config.err "$XDG_CONFIG_HOME/p2pdi/config:3: worker" '  try: workers = '
rm "$XDG_CONFIG_HOME/p2pdi/config"
for factor in 0 101 -1 2.5 5x ' 5' 4294967297; do
    P2PDI_TIMEOUT_FACTOR=$factor expect 2 factor peers --rs "$rs"
    has factor.err "P2PDI_TIMEOUT_FACTOR=$factor" 'an integer from 1 to 100'
done
expect 2 json get --json
has json.log '"event":"error"' '"hint":"p2pdi get --help"'

# an empty list is not a failure
start_rs empty
expect 0 ls0 ls --rs "$rs"
has ls0.err 'there are no active peers'
expect 0 peers0 peers --json --rs "$rs"
has peers0.log '"count":0'

# 3: nobody listens where this server was
start_rs gone
nowhere=$rs
kill -TERM "${pid[gone]}"
ended gone 143
for command in 'get 8611' peers ls; do
    # shellcheck disable=SC2086 # two words
    expect 3 no-rs $command --rs "$nowhere"
    has no-rs.err "$nowhere" '  try: '
done
expect 3 no-rs peer -c register --rs "$nowhere" --share a.rfcs --state "$work/a.state"
has no-rs.err 'connection refused'
expect 0 forgiven peer -c '-register; status' --rs "$nowhere" --share a.rfcs --state "$work/a.state"
has forgiven.log 'registered: no'
expect 3 no-rs get 8611 --rs "$nowhere" --share none --state "$work/a.state"
[[ ! -e none ]] || fail "an empty library was left behind"
# a mistyped library is reported, after the address
expect 0 typo peer -c quit --share none --listen 127.0.0.1:0 --state "$work/a.state"
[[ $(sed 1d typo.err) == *'created an empty library in none'* ]] || fail "nothing about the library: $(<typo.err)"
[[ ! -e none ]] || fail "an empty library was left behind"
expect 3 no-name peers --rs no-such-host.invalid
has no-name.err 'no-such-host.invalid' '  try: getent hosts no-such-host.invalid'

# another program there, such as a peer
expect 3 other peers --rs "$b"
has other.err "$b" 'not from a registration server' '  try: check --rs'

# 4: nobody has it; the holders that were asked are named
rs=127.0.0.1:${asked[1]#*:}
expect 4 get4 get 9999 "${asked[@]}"
has get4.err 'RFC 9999 failed' "$b" '  try: '
expect 4 ls4 ls 9999 --rs "$rs"
has ls4.err "no peer has an RFC matching '9999'" '  try: p2pdi ls title 9999'

# 5: a holder announces a wrong SHA-256, because its cache of hashes is damaged
document liar.rfcs 8700
expect 0 fill peer --rs "$rs" --listen 127.0.0.1:0 --share liar.rfcs --state "$work/liar.state" \
    -c 'wait rfcs 1 timeout 60'
spoil_hashes liar.state 1
start_peer liar
liar=$at
offer liar 1
expect 5 get5 get 8700 "${asked[@]}"
has get5.err "$liar content did not match its SHA-256" '  try: '
[[ ! -e a.rfcs/rfc8700.txt ]] || fail "a document with the wrong content is visible"
# an honest holder helps
cp liar.rfcs/rfc8700.txt b.rfcs/
say b 'wait rfcs 4 timeout 60' status
event b status
expect 0 honest get 8700 "${asked[@]}"
cmp a.rfcs/rfc8700.txt b.rfcs/rfc8700.txt

# 6: port, state, library, file
expect 6 bind rs --listen "$b" --state "$work/other"
has bind.err "$b" ' in use' '  try: '
expect 6 bind peer --rs "$rs" --listen "$b" --share a.rfcs --state "$work/a.state" -c quit
expect 6 locked peer --rs "$rs" --share b.rfcs --state "$work/b.state" -c quit
has locked.err 'another p2pdi' '  try: '
expect 6 nolibrary library --share none
has nolibrary.err 'not found' '  try: p2pdi library --share OTHER-DIR'
expect 6 apostrophe get 1 --rs "$rs" --share "it's/one" --state "$work/a.state"
has apostrophe.err "  try: mkdir -p 'it'\\''s/one'"
touch plain
expect 6 share get 1 --rs "$rs" --share plain/rfcs --state "$work/a.state"
has share.err 'plain/rfcs: a component of its path is not a directory' "  try: ls -ld plain"
expect 6 state rs --listen 127.0.0.1:0 --state plain/state
has state.err plain/state '  try: '
expect 6 out experiment --out plain/R
has out.err plain/R '  try: '
has_not out.log Task
expect 2 out experiment --rfcs none --out R
[[ ! -e R ]] || fail "a directory for no report was left behind"
for file in '--batch no-such-file' --batch=no-such-file no-such-file; do
    # shellcheck disable=SC2086 # words
    expect 6 script peer $file --rs "$rs" --share a.rfcs --state "$work/a.state"
    has script.err 'cannot read no-such-file'
done
expect 6 directory peer a.rfcs
has directory.err 'a.rfcs: it is a directory' '  try: p2pdi peer --share a.rfcs'

# 130 and 143: after leaving
for signal in INT:130 TERM:143 HUP:143; do
    start_peer c
    say c register hold
    event c registered
    kill "-${signal%:*}" "${pid[c]}"
    event c left
    ended c "${signal#*:}"

    # timeout(1) sends it twice at once. That is no second request, so the peer still waits for its server.
    with_stopped_clock start_peer c
    say c register hold
    event c registered
    freeze "${pid[rs]}"
    for _ in 1 2 3; do
        kill "-${signal%:*}" "${pid[c]}"
        eventually grep -q '^ShdPnd:.0*$' "/proc/${pid[c]}/status"
    done
    kill -CONT "${pid[rs]}"
    event c left
    ended c "${signal#*:}"
done
# also while it waits
start_peer c
say c 'wait rfcs 5'
kill -INT "${pid[c]}"
ended c 130
# after a second signal it does not wait for a silent server
start_peer e
say e register hold
event e registered
freeze "${pid[rs]}"
kill -INT "${pid[e]}"
kill -TERM "${pid[e]}"
ended e 143
has_not e.log '"left"'
kill -CONT "${pid[rs]}"
# a daemon without terminal and commands registers by itself
start d peer --json --rs "$rs" --listen 127.0.0.1:0 --share d.rfcs --state "$work/d.state"
event d registered
kill -TERM "${pid[d]}"
event d left
ended d 143

# hold ends with standard input, the program with its script
start_peer c
say c register hold
event c registered
close_input c
event c left
ended c 0
