#!/bin/bash
# Types the commands of docs/GUIDE.md on three hosts, which are network namespaces with a shell each. A command must
# succeed and print the lines that the guide shows, in any order. There "..." is any text.
# The library has four generated documents, so the guide's counts, 9823 and 9825, match any number. LIBRARY=~/rfcs takes
# a real library.
# shellcheck disable=SC2016 # backquotes of Markdown
if [[ -z ${GUIDE-} ]]; then
    unshare -rnpf --mount-proc true 2>/dev/null || { echo "no namespaces here"; exit 77; }
    GUIDE=$(realpath "$(dirname "$0")/../../../docs/GUIDE.md") exec unshare -rnm "$0"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document stick 7234
document stick 9111
printf '\n4.  Caches\n\n   A cache MUST be quick.\n' >>stick/rfc9111.txt
printf '\n4.2.1.  Calculating Freshness Lifetime\n\n   Some words on a cache and its freshness lifetime.\n' >>stick/rfc9111.txt
# headings PREFIX FIRST LAST: prints empty sections, since a heading counts only if it continues the numbering.
headings() { seq -f "$1%g.  Filler" "$2" "$3" | sed 's/^/\n/'; }
# too_large SECTION WORD: prints a section for `diff` to compare.
too_large() {
    printf '\n%s.  413 %s Too Large\n\n' "$1" "$2"
    echo "   Status 413 ($2 Too Large) turns away an oversized upload."
    echo "   An impatient server MAY hang up on the $2 and on its sender."
    echo '   A polite server SHOULD suggest a better moment.'
}
document stick 7231
{ headings '' 1 6 && headings 6. 1 5 && headings 6.5. 1 10 && too_large 6.5.11 Payload; } >>stick/rfc7231.txt
document stick 9110
{
    headings '' 1 8 && headings 8. 1 3
    printf '\n8.3.2.  Charset\n\n   HTTP lists them in Accept-Encoding, among others.\n'
    headings '' 9 15 && headings 15. 1 5 && headings 15.5. 1 13 && too_large 15.5.14 Content
} >>stick/rfc9110.txt
cat >stick/errata.json <<'END'
[{"errata_id": "7419", "doc-id": "RFC9110", "errata_status_code": "Verified", "errata_type_code": "Technical",
  "section": "8.3.2", "orig_text": "HTTP lists them in Accept-Encoding, among others.",
  "correct_text": "HTTP lists them in Accept-Charset, among others.", "update_date": "2023-01-02 00:00:00"}]
END
cat >stick/rfc-index.txt <<'END'
(CREATED ON: 01/02/2023.)

7231 Old Semantics. A. Author. June 2014. (Obsoleted by RFC9110) (Status: PROPOSED STANDARD)

7234 Old Caching. A. Author. June 2014. (Obsoleted by RFC9111) (Status: PROPOSED STANDARD)

9110 HTTP Semantics. A. Author. June 2022. (Obsoletes RFC7231) (Status: INTERNET STANDARD)

9111 HTTP Caching. A. Author. June 2022. (Obsoletes RFC7234) (Status: INTERNET STANDARD)

END
[[ -z ${LIBRARY-} ]] || patience=600

mkdir bin
ln -s "$P2PDI" bin/p2pdi
printf '#!/bin/sh\nHOME="%s/$1"\nshift\nexec "$@"\n' "$work" >bin/ssh # enough for `key add`, which uses no network
chmod +x bin/ssh
echo 127.0.0.1 localhost >hosts
mount --bind hosts /etc/hosts
ip link add br0 type bridge mcast_snooping 0
ip link set br0 up

# host NAME ADDRESS: its programs end with its shell.
host() {
    mkdir "$1"
    P2PDI="env" start "$1" -C "$1" -i HOME="$work/$1" PATH="$work/bin:$PATH" "${sanitizers[@]}" \
        P2PDI_SYSTEM_ROOT="$P2PDI_SYSTEM_ROOT" CURL_HOME="$CURL_HOME" \
        unshare -npf --kill-child --mount-proc bash -o pipefail
    say "$1" 'echo'
    read -r -t "$patience" -u "${out[$1]}"
    ip link add "$1" type veth peer name eth0 netns "${pid[$1]}"
    ip link set "$1" master br0 up
    nsenter -t "${pid[$1]}" -n sh -c "ip link set lo up && ip addr add $2/24 dev eth0 && ip link set eth0 up"
    echo "$2 $1" >>hosts
}
mapfile -t sanitizers < <(env | grep '^[A-Z]*SAN_OPTIONS=')
host one 192.168.1.20
host two 192.168.1.31
host three 192.168.1.32

# shows FILE: does it have every line of $shown?
shows() {
    local pattern
    while IFS= read -r pattern; do
        [[ -z $pattern ]] || grep -qsxE -e "$pattern" "$1" || return 1
    done < <(sed -E 's/\.\.\./\x01/g; s/[][\.*^$+?(){}|]/\\&/g; s/982[35]/[0-9]+/g; s/ +/ +/g; s/\x01/.*/g' <<<"$shown")
}

# enter HOST COMMAND: returns its status; its output goes to $log.
enter() {
    local status
    say "$1" "{ $2" "} </dev/null >'$work/$log' 2>&1; echo \$?"
    read -r -t "$patience" -u "${out[$1]}" status || fail "$1\$ $2: it does not end"
    return "$status"
}

# The peers index and download in the background. So a command whose output is shown gets more than one try.
run() {
    local host=${typed%%\$ *} command=${typed#*\$ } log=$((++count)).log until=$((SECONDS + patience))
    [[ $command != *sudo* && ($command != *update* || $command == *--from*) ]] || fail "mark as untested: $typed"
    command=${command//\/media\/stick/${LIBRARY:-$work/stick}}
    [[ $command != *SHA256:...* ]] || command=${command//SHA256:.../$(ssh-keygen -lf one/librarian.pub | cut -d' ' -f2)}
    echo "$typed"
    local rc=0
    enter "$host" "$command" || rc=$?
    until ((rc == 0)) && shows "$log"; do
        [[ -n $shown && $SECONDS -lt $until ]] || fail "$typed: status $rc; the guide shows:"$'\n'"$shown"
        rc=0
        if [[ $command == *'&' ]]; then sleep 0.05; else enter "$host" "$command" || rc=$?; fi
    done
    tail -n 20 "$log"
}

count=0 typed='' shown=''
mapfile -t lines < <(sed -n '/^```console$/,/^```$/p' "$GUIDE")
for line in "${lines[@]}"; do
    if [[ $line =~ ^[a-z]+\$\  || $line == '```'* ]]; then
        [[ -z $typed ]] || run
        typed=${line##'```'*} shown=''
    else
        shown+=$line$'\n'
    fi
done
untested=$(sed -n '/^```console untested$/,/^```$/p' "$GUIDE" | grep -c '\$ ')
((count + untested == $(grep -cE '^ *[a-z]*\$ ' "$GUIDE"))) || fail "a command is neither run nor marked as untested"
