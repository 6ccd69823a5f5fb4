#!/bin/bash
# Each place in our code that asks for memory, files, sockets, threads or a library's objects fails once, at its first
# call; this takes many runs. The program may end with one of its exit codes or go on. It must not crash, hang, leak
# or show a wrong document, and the last run, in which nothing fails, succeeds. Then each place fails again at a later
# call, and then at every call. In short: one of PART=6 places, at its first call or at a later one, and without the
# two long scenes.
# SCENES="get rs" and MODES="once later on" choose, RUNS=n limits.
# Not tested here: getentropy (the program aborts on purpose), locks, calls inside libraries, two failures at once,
# each caller of a shared helper, and the code of mirror, doctor, top and updates by rsync.
# shellcheck source=tests/torture/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
source "$(dirname "$0")/../integration/helpers/lib_web.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$(dirname "$0")/../integration/helpers/signed.sh"

failing=$(tool failing)
runs=${RUNS:-$(full 40 2000)} part=${PART:-$(full 6 1)}
# Coverage wants all of them, once.
[[ ${VARIANT-} != cover ]] || runs=400 part=1
random=(once later)
read -ra modes <<<"${MODES:-$(full "${random[SEED % 2]}" 'once later on')}"
all_failed=0 all_runs=0
good=$P2PDI
brief=20 # for what may never come once a call has failed

for ((i = 0; i < 6; i++)); do document all.rfcs $((8609 + i)) $((20 + 300 * i)); done
(cd all.rfcs && sha256sum rfc*.txt) >sums

# failed_places: how many have, in this scene.
failed_places() { [[ -s places ]] && od -An -tu4 -N4 places | tr -d ' ' || echo 0; }

# in_order CODE WHAT: a program's end was one of those that are told to users.
in_order() {
    local code=$1
    mv places.log last.log 2>/dev/null || : >last.log
    ((code <= 6 || code == 130 || code == 143)) || fail "$2: ended with $code"
    if grep -qE 'Sanitizer|runtime error|Assertion' ./*.err; then fail "$2: a report"; fi
}

# check_documents DIR [ORIGINALS]: whatever is visible is right.
check_documents() {
    local f
    for f in "$1"/rfc*.txt; do
        [[ -e $f ]] || continue
        cmp -s "$f" "${2:-all.rfcs}/${f##*/}" || fail "$f is wrong"
    done
}

# once ARGUMENT...: the failing program to its end; its exit code is in $code.
once() {
    code=0
    # If connecting fails for good, each get of a script tries for 40 s.
    timeout -k 10 "$(full "$patience" 150)" "$failing" "$@" >once.log 2>once.err </dev/null || code=$?
    in_order "$code" "$*"
}

scene_get() {
    rm -rf a.rfcs
    once get all --json --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state" --downloads 2
    check_documents a.rfcs
    # Whoever waits for what it says waits for something.
    ((code != 0)) || grep -qE '"event":"(error|peers)"' once.log || fail "neither the peers nor an error was told"
}

scene_batch() {
    rm -rf a.rfcs
    cp -r all.rfcs a.rfcs
    rm a.rfcs/rfc8610.txt
    once peer -v --trace --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state" -c \
        "-register; -pquery; -rfcquery; -get 8610 from $holder; -get missing serial; index; peers; -keepalive;
         transfers; status; -wait rfcs 3 timeout 0.01; -leave"
    check_documents a.rfcs
    code=$(($(find a.rfcs -name 'rfc*.txt' | wc -l) == 6 ? code : 1))
}

# each ARGUMENT...: once, as one of several; $worst is not 0 if one of them did not end well.
each() {
    once "$@"
    worst=$((worst | code))
}

scene_lists() {
    local worst=0
    each ls --rs "$rs" --json
    each ls --rs "$rs"
    each peers --rs "$rs"
    each peers --rs "$rs" --json
    each peer --print-config
    each man
    each completion zsh
    each --help
    code=$worst
}

# serving NAME ARGUMENT...: the failing program as a server at $to; false: it ended, or had no memory to say that it listens.
serving() {
    local name=$1
    P2PDI=$failing start "$@"
    while IFS= read -r -t "$brief" -u "${out[$name]}" line; do
        [[ $line != *'"event":"listening"'* ]] || { to=127.0.0.1:$(field port) && return 0; }
    done
    kill -TERM "${pid[$name]}" 2>/dev/null || true
    stopped "$name"
    return 1
}

# stopped NAME: waits for its end, which has been asked for; its exit code is in $code.
stopped() {
    local fd=${out[$1]}
    code=0
    timeout "$patience" cat <&"$fd" >/dev/null || fail "$1 does not end"
    exec {fd}<&-
    unset "out[$1]"
    close_input "$1"
    wait "${pid[$1]}" || code=$?
    unset "pid[$1]"
    in_order "$code" "$1"
    ((code != 143)) || code=0
}

stop_serving() {
    kill -TERM "${pid[f]}" 2>/dev/null || true # it may have ended by itself
    stopped f
}

ask() { curl -s -m 10 "$@" >/dev/null 2>&1 || true; }

scene_rs() {
    rm -rf f.state
    mkdir -p c.rfcs
    serving f rs --json --listen 127.0.0.1:0 --state "$work/f.state" --workers 2 || return 0
    timeout "$brief" "$good" peer -q --rs "$to" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state" \
        -c '-register; -pquery; -keepalive; -leave' >client.log 2>&1 </dev/null || true
    ask "http://$to/" "http://$to/peers.tsv" "http://$to/peers.json" "http://$to/metrics"
    stop_serving
}

# get_from_it ORIGINALS [OPTION...]: a good peer downloads from $to.
get_from_it() {
    rm -rf c.rfcs c.state
    mkdir -p c.rfcs
    timeout "$brief" "$good" peer -q --rs "$rs" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state" "${@:2}" \
        -c "-register; -pquery; -rfcquery; -get all from $to; -leave" >client.log 2>&1 </dev/null || true
    check_documents c.rfcs "$1"
}

scene_peer() {
    serving f peer --batch --json --rs "$rs" --listen 127.0.0.1:0 --share all.rfcs --state "$work/f.state" \
        --compress always || return 0
    say f '-wait rfcs 6 timeout 5' '-register' 'hold'
    get_from_it all.rfcs
    ask --compressed "http://$to/" "http://$to/index.tsv" "http://$to/index.json" \
        "http://$to/rfc/8609.txt"
    ask -I "http://$to/rfc8610.txt"
    ask -r 5-90 "http://$to/rfc/8611.txt" "http://$to/metrics"
    stop_serving
}

# screen KEYS ARGUMENT...: the failing program on a terminal, the keys typed ahead. Then it quits.
# What is open by then depends on what has failed, and each q closes one thing.
screen() {
    code=0
    timeout "$patience" "$(tool on_terminal)" "$(printf '%b' "$1")qyqyqyqy" "$failing" "${@:2}" >screen.log 2>screen.err \
        </dev/null || code=$?
    in_order "$code" "${*:2}"
}

scene_peer_screen() {
    rm -rf a.rfcs
    screen 'j/rfc\rG1jj\r3D4?q2\r q:index\rqq' peer --rs "$rs" --listen 127.0.0.1:0 --share a.rfcs \
        --state "$work/a.state"
    check_documents a.rfcs
}

scene_rs_screen() {
    screen '/127\rjG?q\rq' rs --listen 127.0.0.1:0 --state "$work/g.state"
}

scene_lab() {
    once experiment --help
    mkdir -p lab
    once experiment --task 1 --peers 2 --files 3 --up 0 --out lab
}

# network NAME: a peer offers at $rs what fill_NAME has put into NAME.rfcs. $own names an empty library. Its state
# keeps only the cookie, which replaces the registration of a run that could not leave.
network() {
    if [[ ! -e $1.rs ]]; then
        "fill_$1"
        start_rs "$1_rs"
        start_peer "$1" -v --compress always
        offer "$1" "$(find "$1.rfcs" -name 'rfc[0-9]*' | wc -l)"
        echo "$rs" >"$1.rs"
    fi
    rs=$(<"$1.rs") own=(--share a.rfcs --state "$work/a.state")
    rm -rf a.rfcs
    mkdir -p a.rfcs a.state
    find a.state -type f ! -name cookie -delete
}

fill_birds() {
    memo birds.rfcs 8601 'Pigeon Post' '' <<<$'2.  Details\n\n   A pigeon carries one message.'
    memo birds.rfcs 8602 'More Post' 'Obsoletes: 8601' <<<$'2.  References\n\n   [A]  Bird, A., "Post", RFC 8601, 2001.'
    index 01/02/2020 'Pigeon Post' >birds.rfcs/rfc-index.txt
    echo '[{"errata_id":"7","doc-id":"RFC8601","errata_status_code":"Verified","section":"2",
        "orig_text":"carries one message.","correct_text":"carries one letter."}]' >birds.rfcs/errata.json
    signer librarian
    sign birds.rfcs
    expect 0 text read 8602 --share birds.rfcs --state "$work/text.state" --rs "$rs"
}

# scene_consult [LIBRARY]: with an empty one, the commands ask the holder.
scene_consult() {
    network birds
    local worst=0 with=(--rs "$rs" --share "${1:-birds.rfcs}" --state "$work/a.state")
    each search '"one message"' 'pige*' "${with[@]}"
    each info 8601 "${with[@]}"
    each read 8601#2 "${with[@]}"
    each read 8602 "${with[@]}"
    ((code != 0)) || cmp -s once.log text.log || fail "read shows a wrong text"
    expect 0 afterwards read 8601#2 "${with[@]}" --share birds.rfcs
    has afterwards.log 'one letter'
    code=$worst
}
scene_consult_others() { scene_consult a.rfcs; }

scene_web() {
    network birds
    cp birds.rfcs/{rfc8601.txt,rfc-index.txt,errata.json} a.rfcs
    serving f peer --batch --json --rs "$rs" --listen 127.0.0.1:0 "${own[@]}" || return 0
    say f '-wait rfcs 1 timeout 5' '-register' '-pquery' 'hold'
    ask -H 'Accept: text/html' "http://$to"/{'','search?q=pigeon',read/860{1,2},list,info/8601.json,'search.json?q=post'}
    ! curl -fs -m 10 -o page "http://$to/read/8602.txt" || cmp -s page text.log || fail "a page has a wrong text"
    stop_serving
}

# mend ARGUMENT...: that command meets a text that is cut off. It replaces the text or leaves it as it is.
mend() {
    head -n 40 birds.rfcs/rfc8601.txt | tee cut_off >a.rfcs/rfc8601.txt
    once "$@" "${own[@]}"
    ! cmp -s cut_off a.rfcs/rfc8601.txt || { rm a.rfcs/rfc8601.txt && code=1; }
    check_documents a.rfcs birds.rfcs
}
scene_verify() { network birds; mend verify --repair 8601 --rs "$rs"; }
scene_update() { network birds; mend update --from birds.rfcs --trust "$signer"; }

scene_trust() {
    network birds
    local worst=0
    each get all --trust "$signer" --rs "$rs" --listen 127.0.0.1:0 "${own[@]}"
    check_documents a.rfcs birds.rfcs
    cp birds.rfcs/{rfc*,errata.json} a.rfcs
    each sign --with librarian --share a.rfcs --yes
    ((code != 0)) || grep -q 'omitting .* from the list' once.err || diff -I '^#' {a,birds}.rfcs/SHA256SUMS ||
        fail "a wrong list is signed"
    code=$worst
}

fill_keyed() { cp -r all.rfcs keyed.rfcs && expect 0 key key new; }
scene_key() {
    local -x P2PDI_KEY=$work/key
    network keyed
    once key new --key "$work/a.rfcs/key"
    scene_get
    local got=$code
    scene_peer
    code=$((got | code))
}

# A library gets a dictionary from 256 texts and 16 MB on.
fill_big() {
    mkdir big.rfcs
    awk 'BEGIN { for (n = 1; n <= 300; n++) for (i = 0; i < 1050; i++)
        printf "%-63s\n", "Request for Comments: " n >("big.rfcs/rfc" n ".txt") }'
}

scene_dictionary() {
    network big
    says big.err 'compressed the library'
    once get all --downloads 1 --compress always --rs "$rs" --listen 127.0.0.1:0 "${own[@]}"
    check_documents a.rfcs big.rfcs
}

scene_precompress() {
    network big
    rm -f f.err f.state/*/precompressed
    serving f peer --batch --json -v --search=no --compress always --rs "$rs" --listen 127.0.0.1:0 --share big.rfcs \
        --state "$work/f.state" || return 0
    say f '-wait rfcs 300 timeout 5' '-register' 'hold'
    # After some failures it never says how that ended.
    timeout 10 tail -s 0.05 --pid "${pid[f]}" -n +1 -f f.err | grep -qE 'compress(ed)? the' || true
    get_from_it big.rfcs --downloads 1 --compress always
    stop_serving
}

# until_all_failed SCENE: until a run ends well in which nothing was left to fail.
until_all_failed() {
    local scene=$1 rs=$rs n before=-1 after
    for ((n = 0; n < runs; n++)); do
        "scene_$scene"
        after=$(failed_places)
        ((code != 0 || after != before)) || break
        before=$after
    done
    echo "$scene${FAILING_STAY:+, for good}: $after places failed in $n runs"
    ((all_failed += after, all_runs += n)) || true
    ((n < runs)) || { [[ -z ${FULL-} ]] || fail "$scene: never well again"; }
}

start_rs rs
cp -r all.rfcs h.rfcs
start_peer h
holder=$at
offer h 6

export FAILING_STATE=$work/places FAILING_LOG=$work/places.log FAILING_ONE_IN=$part FAILING_SEED=$SEED
further="consult consult_others web verify update trust key $(full '' 'dictionary precompress')"
for scene in ${SCENES:-get batch lists rs peer peer_screen rs_screen lab $further}; do
    for mode in "${modes[@]}"; do
        rm -f places
        case $mode in
        once) until_all_failed "$scene" ;;
        later) FAILING_SKIP=$((1 + RANDOM % 20)) until_all_failed "$scene" ;;
        on) FAILING_STAY=1 until_all_failed "$scene" ;;
        *) fail "MODES: $mode?" ;;
        esac
    done
done
row "$all_failed places failed in $all_runs runs; 0 crashes, hangs, leaks or wrong documents"
