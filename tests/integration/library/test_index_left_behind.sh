#!/bin/bash
# The index of a library that is not found is named, and removed after 90 days. Nothing else is.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
export XDG_STATE_HOME="$work/my state"
state=$XDG_STATE_HOME/p2pdi
declare -A dir

age() { find "${dir[$1]}" -exec touch -d "$2 days ago" {} +; }

names=(moved young locked found empty foreign released released_young current)
for name in "${names[@]}"; do
    document "$name" 8609
    expect 0 search search document --share "$name"
    dir[$name]=$(dirname "$(grep -lzx ".*/$name" "$state"/library-*/path)")
done
mkdir "$state/trust" "$state/peer-0"
touch -d '400 days ago' "$state/trust/list" "$state/peer-0/cookie" "$state/trust" "$state/peer-0"
echo mine >"${dir[foreign]}/notes.txt"
for name in released released_young current; do rm "${dir[$name]}/path"; done
mv moved elsewhere
rm -r young locked foreign released released_young empty/*

expect 0 status status --share current
has status.log "unused   $state/library-" 'and 3 more'
"$P2PDI" doctor --share current --listen 127.0.0.1:0 --rs 127.0.0.1:1 >doctor.log 2>&1 </dev/null || true
has doctor.log "rm -r '${dir[moved]}'"
has doctor.log '/moved, which is missing' "${dir[released]}" 'an unknown library'
has_not doctor.log "${dir[found]}" "${dir[empty]}" "${dir[current]}"

rm "${dir[current]}/path"
for name in "${names[@]}"; do age "$name" 91; done
age young 89
age released_young 89
exec {held}<"${dir[locked]}/search.db.lock"
flock "$held"
expect 0 read read 8609 --share current
for name in moved released; do [[ ! -e ${dir[$name]} ]] || fail "the index of $name stays"; done
for name in young locked found empty released_young current; do
    [[ -s ${dir[$name]}/search.db ]] || fail "the index of $name is removed"
done
ls "${dir[foreign]}/notes.txt" "$state/trust/list" "$state/peer-0/cookie" elsewhere/rfc8609.txt >/dev/null

exec {held}<&-
expect 0 status status --share current --json
[[ ! -e ${dir[locked]} ]] || fail "the index stays after its lock is gone"
has status.log "\"directory\":\"${dir[young]}\""
