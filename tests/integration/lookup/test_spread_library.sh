#!/bin/bash
# Each kind of lookup gives the same facts for a library that is spread over three peers as for a local one.
# If a peer cannot contribute, the result is still the same, or it says that something may be missing.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$here/../helpers/lib_mcp.sh"

# An interface, and what it is asked.
lookups=(
    'command search capsule'
    'command search millet'
    'command info 10'
    'command info 20'
    'command info 30'
    'command read 20#3'
    'command read 10#2'
    'command read 20#3 --requirements'
    'command read 30 --grammar'
    'command diff 10#2'
    'command check code.c'
    'list ls'
    'list ls --since 2003'
    'mcp search {"query":"capsule"}'
    'mcp info {"rfc":"20"}'
    'page /list?status=informational'
    'page /list?year=2005'
    'page /search?q=capsule'
    'page /read/20'
)
note='may be (incomplete|obsolete|missing)|not respond|cannot fetch|not support|[Uu]nknown[:,] .*errata|(is|are) unknown|is not available'

pigeons all
memo 30 'Seeds' '1.  Millet' '' '   Pigeons [RFC20] eat millet.' '' '2.  Syntax' '' '     seed = "millet" / "corn"' '' \
    '3.  Normative References' '' '   [RFC20]    Bird, A., "Pigeon Post, Revised", RFC 20, May 2005.' >all/rfc30.txt
printf '%s\n' '30 Seeds. A. Bird. May 2006. (Format: TXT) (Status: INFORMATIONAL) (DOI: 10.17487/RFC30)' '' >>all/rfc-index.txt
printf '/* RFC 10 section 2; RFC 20 section 3; RFC 30 */\n' >code.c
mkdir one.rfcs two.rfcs three.rfcs none
cp all/{rfc10.txt,rfc-index.txt} one.rfcs
cp all/{rfc20.txt,errata.json} two.rfcs
cp all/rfc30.txt three.rfcs

# look OUT SITE OPTION... -- LOOKUP: writes the facts to OUT.facts, and everything that the user sees to OUT.seen.
# The last fact is the exit status, MCP's isError or the HTTP status.
look() {
    local to=$1 site=$2 options=("${@:3:$#-4}" --state "$work/$1.state") words rc=0
    read -ra words <<<"${*: -1}"
    case ${words[0]} in
    command) "$P2PDI" "${words[@]:1}" "${options[@]}" >"$to.facts" 2>"$to.seen" </dev/null || rc=$? ;;
    list) "$P2PDI" "${words[@]:1}" --json "${options[@]}" 2>"$to.seen" | tee "$to.raw" |
        jq -c 'select(.rfc) | [.rfc, .title, .year, .status]' >"$to.facts" || rc=$? ;;
    mcp)
        request 1 "${words[1]}" "${words[2]}" | cat - <(echo) | "$P2PDI" mcp "${options[@]}" 2>/dev/null >"$to.reply"
        rc=$(jq '.result.isError' "$to.reply")
        jq -r '.result.content[0].text' "$to.reply" | tee "$to.seen" | sed '/^Notes on this call/,$d' >"$to.facts"
        ;;
    page)
        rc=$(curl -sS --noproxy '*' --retry 30 --retry-delay 1 -o "$to.seen" -w '%{http_code}' "$site${words[1]}")
        sed -E '/class="notice"|>Formats<|>Text</d; s/ rel=nofollow|on another peer | title="[^"]*"//g' "$to.seen" >"$to.facts"
        ;;
    esac
    [[ ! -e $to.raw ]] || cat "$to.raw" >>"$to.seen"
    echo "status $rc" >>"$to.facts"
}

# look_all NAME SITE OPTION...: runs all lookups at once, since some wait for a timeout.
look_all() {
    local i jobs=()
    for i in "${!lookups[@]}"; do
        look "$1.$i" "${@:2}" -- "${lookups[i]}" &
        jobs+=($!)
    done
    for i in "${jobs[@]}"; do wait "$i"; done
}

# start_team VICTIM OPTION...: the three holders, and an empty peer for the pages at $at. VICTIM gets the options.
start_team() {
    local name
    start_rs "rs$round"
    for name in one two three; do
        cp -r $name.rfcs "$name$round.rfcs"
        if [[ $name == "$1" && $# -gt 1 ]]; then
            start_peer "$name$round" "${@:2}"
        else
            start_peer "$name$round"
            indexed "$at"
        fi
        offer "$name$round" 1
    done
    with_factor "$factor" start_peer "front$round"
    indexed "$at"
}

crash() { kill -KILL "${pid[$1]}" && ended "$1" 137; }

round=0 factor=20
cp -r all local.rfcs
start_rs alone
start_peer local
offer local 3
indexed "$at"
look_all local "$at" --share all --rs "$rs"

start_team none
look_all healthy "$at" --share none --rs "$rs"
for i in "${!lookups[@]}"; do
    diff "local.$i.facts" "healthy.$i.facts" || fail "${lookups[i]}: the facts differ through healthy peers"
    [[ $(wc -l <"local.$i.facts") -gt 1 ]] || fail "${lookups[i]}: there are no facts to compare"
done

# The peer that cannot contribute, and why.
faults=('one killed' 'one --search=no' 'one --web=off' 'two killed' 'two frozen' 'two --search=no' 'two --web=off'
    'three killed' 'three --search=no')
for row in "${faults[@]}"; do
    read -r victim fault <<<"$row"
    round=$((round + 1)) factor=20 options=()
    [[ $fault != frozen ]] || factor=1
    [[ $fault != -* ]] || options=("$fault")
    start_team "$victim" "${options[@]}"
    [[ $fault != killed ]] || crash "$victim$round"
    [[ $fault != frozen ]] || freeze "${pid[$victim$round]}"
    with_factor $factor look_all "round$round" "$at" --share none --rs "$rs"
    for i in "${!lookups[@]}"; do
        diff "local.$i.facts" "round$round.$i.facts" >difference || grep -qE "$note" "round$round.$i.seen" ||
            fail "$row: ${lookups[i]} differs without a note: $(cat difference "round$round.$i.seen")"
    done
done

# A peer that cannot search, and whose index is too long for its link, still contributes its metadata.
start_rs slow
mkdir long.rfcs short.rfcs
for ((n = 1001; n <= 1900; n++)); do
    printf 'Request for Comments: %d\n\n                    Document %d\n\nAbstract\n' "$n" "$n" >"long.rfcs/rfc$n.txt"
done
touch -d '1 day ago' long.rfcs/*
cp all/rfc-index.txt long.rfcs
cp all/rfc10.txt short.rfcs
start_peer long --search=no --up 1k
offer long 900
start_peer short
offer short 1
indexed "$at"
with_factor 8 expect 0 info info 10 --share none --rs "$rs"
has info.err '1 peer does not support searching'
has_not info.err 'did not respond' 'may be obsolete'

# A peer that has never seen the others reports that the server has gone.
crash slow
start_peer late
for path in '/search?q=capsule' /list; do
    curl -sS --noproxy '*' --retry 30 --retry-delay 1 "$at$path" >late.page
    has late.page 'registration server is not responding'
done
