#!/bin/bash
# Types the shell loops of docs/EXPERIMENT.md. The texts are small and generated; LIBRARY=~/rfcs takes real ones.
if [[ -z ${PAGE-} ]]; then
    unshare -rnpf --mount-proc true 2>/dev/null || { echo "no namespaces here"; exit 77; }
    PAGE=$(realpath "$(dirname "$0")/../../../docs/EXPERIMENT.md") exec unshare -rnpf --mount-proc --kill-child "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

ip link set lo up
unset P2PDI_DEFAULT_RS
export HOME=$work/home PATH=$work:$PATH
mkdir home all
if [[ -n ${LIBRARY-} ]]; then
    ln -s "$LIBRARY" home/rfcs
    patience=300
else
    for n in {8600..8659}; do document home/rfcs "$n" 20; done
fi
texts=(home/rfcs/rfc8[56]??.txt)
cp "${texts[@]:0:60}" all

# This p2pdi notes the status of each script that downloads. A busy machine can stall a peer for longer than
# the others wait for it. So unless FULL is set, these scripts hold until the file `done` exists.
cat >p2pdi <<'END'
#!/bin/bash
[[ $* == *'get all'* ]] || exec "$P2PDI" "$@"
if [[ -n ${FULL-} ]]; then
    "$P2PDI" "$@"
else
    until [[ -e done ]]; do sleep 0.1; done | "$P2PDI" "${@:1:$#-1}" "${!#}; hold"
fi
echo $? >>statuses
END
chmod +x p2pdi

has_all() { diff -qr -x .p2pdi all "$1" &>/dev/null; }

# type_task HEADING DIRECTORY SCRIPTS: so many scripts must succeed, and all six libraries must be complete.
type_task() {
    local commands shell name
    commands=$(awk -v heading="### $1" '/^#/ {on = $0 == heading} on && sub(/^    /, "")' "$PAGE")
    rm -f statuses 'done'
    timeout $((2 * patience)) bash -ec "$commands"$'\nwait' >"$2.log" 2>&1 &
    shell=$!
    for name in p{0..5}; do eventually has_all "$2/$name"; done
    touch 'done'
    wait "$shell"
    [[ $(grep -cx 0 statuses) == "$3" ]] || fail "$1: the scripts ended with $(xargs <statuses)"
}

# The tasks can be compared only if the links are the same.
limits=$(sed -n '/^## Scripting/,/^## The acc/p' "$PAGE" | grep -o -e '--up [0-9a-z]*' | sort -u | wc -l)
((limits == 1)) || fail "the scripts use $limits upload limits"

start rs rs --json
event rs listening
type_task 'One holder' script1 5
[[ $(grep -h ^total script1/*.log | grep -c '^total: 60 RFCs, .* from peer [0-9]* (127.0.0.1:7700) p0$') == 5 ]] ||
    fail 'the logs lack a total'
P2PDI_JSON=yes type_task 'Six holders' script2 6
# No peer passes on its downloads, so each gets ten RFCs from each of the others.
for name in p{0..5}; do
    counts=$(jq -Rnc '[inputs | fromjson? | select(.event == "holder") | .files]' "script2/$name.log")
    [[ $counts == '[10,10,10,10,10]' ]] || fail "$name got $counts RFCs from the five holders"
    jq -Rne '[inputs | fromjson?] as $all | all($all[] | select(.event == "holder");
        .from as $from | .peer > 0 and .own_us == ([$all[] | select(.event == "done" and .from == $from) | .own_us] | add))' \
        "script2/$name.log" >/dev/null || fail "a total of $name is not the sum of its timers"
done
