#!/bin/bash
# A silent holder makes one refresh of the pages slow. A few seconds later, they show a new holder's RFC all the same.
# The pages warn of an RFC whose holders have all stopped responding, and name those holders.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$here/../helpers/signed.sh"

has_entry() { get "$1/" >/dev/null && get "$1/index.tsv" >/dev/null && contains page "${2#*:}"; }
has_page() { [[ -e first.done ]] || ! advance_clock 500; }

offering silent 10
freeze "${pid[silent]}"
with_factor 1 with_stopped_clock start_peer front
front=$at
{ get "$front/list" && touch first.done; } >/dev/null &
eventually has_page
kill -CONT "${pid[silent]}"

document new.rfcs 20
start_peer new
offer new 1
advance_clock 6000
shows "$front/list" read/20

# A holder that was killed is as silent as one that hangs, and the test need not wait for it.
new=$at
cp -r new.rfcs twin.rfcs
start_peer twin
offer twin 1
twin=$at

# This peer would refuse RFC 20, which is unsigned.
signer librarian
document trusting.rfcs 8601
{ index 01/02/2020 'Pigeon Post' && printf '8603 Not Issued.\n\n'; } >trusting.rfcs/rfc-index.txt
sign trusting.rfcs
with_factor 1 with_stopped_clock start_peer trusting --trust "$signer"
trusting=$at

memos full.rfcs 101 9100
with_factor 1 with_stopped_clock start_peer full --search=no
full=$at
event full library

for site in "$trusting" "$full"; do
    for holder in "$new" "$twin"; do eventually has_entry "$site" "$holder"; done
done

note='because a peer or the registration server is not responding'
refresh() { advance_clock 6000 && answers 200 "$front/"; }
refresh
kill -KILL "${pid[twin]}"
ended twin 137
refresh
has page read/20
has_not page "$note"

kill -KILL "${pid[new]}"
ended new 137
refresh
has page "$note"
for path in read/20 read/20.txt read/20-diff; do
    answers 404 "$front/$path"
    has page 'did not respond' "$new"
    [[ $path == *-diff ]] || grep -qE "could not fetch it from ($new|$twin)" page || fail "$path names no holder"
done

answers 200 "$full/"
has page "$note"
answers 200 "$trusting/"
has_not page "$note"
# The index explains this miss, so no peer is asked.
answers 404 "$trusting/read/8603.txt"
has page 'never issued'
has_not page 'did not respond'
