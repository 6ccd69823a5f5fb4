#!/bin/bash
# Each command of p2pdi does its work once. The sanitizers run this, so a new command fails here until it has its lines.
# test_each_command_key.sh is a link to this script, and does the same in a network with a key.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../helpers/signed.sh"

# Notes each command that runs.
printf '#!/bin/bash\necho "$''1" >>%q\nexec %q "$@"\n' "$work/ran" "$P2PDI" >noting
chmod +x noting
P2PDI=$work/noting

expect 0 key key new --key key
[[ $0 != *_key.sh ]] || export P2PDI_KEY=$work/key

start demo demo --peers 2 --files 2 # it takes its time, so it runs beside the rest

signer librarian
for number in 8609 8610; do document source "$number"; done
expect 0 update update --from source --share b.rfcs
diff -r -x .p2pdi source b.rfcs
sign b.rfcs
start_rs rs
start_peer b
offer b 2
[[ -z ${P2PDI_KEY-} ]] || has rs.err 'only members can join'
mine=(--rs "$rs" --share a.rfcs --state "$work/a.state")

expect 0 ls ls --rs "$rs"
has ls.log 8609 8610
expect 0 peers peers --rs "$rs"
has peers.log "${at#*:}"
expect 0 top top --state "$work/b.state" --json
has top.log "${at#*:}"
expect 0 far read 8609 --rs "$rs" --state "$work/far.state"
has far.log 'Line 200 of document 8609'
expect 0 get get all "${mine[@]}" --listen 127.0.0.1:0 --trust "$signer"
diff -r -x .p2pdi -x '*SUMS*' source a.rfcs
expect 0 search search document 8610 "${mine[@]}"
has search.log 'RFC 8610'
expect 0 info info 8610 "${mine[@]}"
has info.log 'The Test Document Number 8610'
expect 0 diff diff 8610 8609 "${mine[@]}"
has diff.log "by comparing their text"
start mcp mcp "${mine[@]}"
say mcp '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"read","arguments":{"rfc":8610}}}'
ended mcp 0
has mcp.log 'Line 200 of document 8610'
expect 0 bibtex info 8610 --bibtex "${mine[@]}"
has bibtex.log '@misc{rfc8610,'
echo 'See RFC 8609, section 3.' >cites.c
expect 7 check check cites.c --rs "$rs" --state "$work/far.state"
has check.log 'cites.c:1: RFC 8609 section 3 does not exist'
start open open 8610 --json --share a.rfcs --state "$work/a.state"
event open page
curl -s -o page.log "$(field url)"
has page.log 'Line 200 of document 8610'
kill -TERM "${pid[open]}"
ended open 143
expect 0 verify verify "${mine[@]}" --trust "$signer"
expect 0 doctor doctor "${mine[@]}" --listen 127.0.0.1:0
expect 0 status status --share a.rfcs --state "$work/a.state" --trust "$signer"
has status.log 'with 2 RFCs' "$signer"
expect 0 library library --share a.rfcs
start mirror mirror --json --rs "$rs" --listen 127.0.0.1:0 --share m.rfcs --state "$work/m.state"
for number in 8609 8610; do becomes "m.rfcs/rfc$number.txt" "source/rfc$number.txt"; done
kill -TERM "${pid[mirror]}"
ended mirror 143
expect 0 experiment experiment --peers 2 --files 2 --up 0
has experiment.log ' the centralised case: it took '
ended demo 0
has demo.log ' as the centralised case'

say b quit
ended b 0
kill -TERM "${pid[rs]}"
ended rs 143

# The shell's completion offers all commands.
expect 0 completion completion bash
mapfile -t commands < <(bash -c 'source completion.log; COMP_WORDS=(p2pdi ""); COMP_CWORD=1; _p2pdi
    printf "%s\n" "${COMPREPLY[@]}"' | grep -v '^-')
[[ " ${commands[*]} " == *' get '* ]] || fail "these are not the commands: ${commands[*]}"
for command in "${commands[@]}"; do
    grep -qx "$command" ran || fail "this script does not run p2pdi $command, so no sanitizer may see it"
done
