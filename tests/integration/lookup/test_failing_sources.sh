#!/bin/bash
# What search, info and read do when a source fails them: no place for the index, no index yet, a very long text.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home
start_rs rs

# A text and its errata can be read without a state directory.
document docs 8601
printf '[{"errata_id":"7","doc-id":"RFC8601","errata_status_code":"Verified"}]' >docs/errata.json
touch no_directory
stateless=(--share docs --rs "$rs" --state no_directory/state)
expect 0 stateless read 8601 "${stateless[@]}"
has stateless.log 'Line 200 of document 8601' 'Erratum 7'
has stateless.err 'cannot store titles and errata in the state directory'
expect 0 stateless_info info 8601 "${stateless[@]}"
has stateless_info.log '1 verified: 7'
expect 6 stateless_search search line "${stateless[@]}"
has stateless_search.err 'cannot store the search index'

# A limit that cuts an answer is said, and read has none.
document long 8602
awk 'BEGIN { for (i = 0; i < 70000; i++) print "   A line of ordinary words, which is here again and again and again."
    print "   The zebra." }' >>long/rfc8602.txt
expect 4 long search -q zebra --share long --rs "$rs"
has long.err '1 very long RFC was truncated to 4 MiB for searching'
"$P2PDI" read 8602 --share long --rs "$rs" | tail -n 1 >long_read.log
has long_read.log 'The zebra.'
mkdir longer
for n in 8603 8604; do
    document longer $n
    { yes "   $(printf '%0900d' 0)" || :; } | head -n 19000 >>longer/rfc$n.txt
done
expect 0 longer info 8603 8604 --share longer --rs "$rs" --search=no
has longer.err 'RFC 8603 had to be truncated to the first 16 MiB' 'RFC 8604 had to be truncated'

# A file that is here, and of no use, is not called absent.
echo '<!DOCTYPE html><p>Please log in.' >docs/rfc8605.txt
expect 4 page read 8605 --share docs --rs "$rs"
has page.err 'its file in the library is unusable'

# A new copy of a library gets its answers from a holder that has an index, and builds its own only without one.
memos holder.rfcs 1 400
cp -r holder.rfcs copy
start_peer holder
offer holder 400
expect 0 alone search --json owls --share copy --state other --rs "$rs" --classic
has alone.err 'indexing 400 RFCs'
indexed "$at"
expect 0 asked search --json owls --share copy --rs "$rs"
has_not asked.err indexing missing incomplete
diff <(sed -E 's/"t":[0-9.]+,//' alone.log) <(sed -E 's/"t":[0-9.]+,//' asked.log) || fail 'the answers differ'
freeze "${pid[holder]}" # a late holder still answers sooner than a new index would
(sleep 7 && kill -CONT "${pid[holder]}") & # after WAIT_WORK, and long before WAIT_VERDICT
with_factor 6 expect 0 cited info --json 7 --share copy --rs "$rs"
has cited.log '"cited_by":[100,200,300,400]'
has_not cited.err indexing missing incomplete
say holder quit
ended holder 0
expect 0 built search owls --share copy --rs "$rs"
has built.err 'indexing 400 RFCs'
has built.log 'RFC 300'

# The caches of another version are rebuilt without a warning. If they are read-only, the message names the cure.
for number in $(seq 8701 8760); do printf 'Birds\n\n1.  Voice\n\n   Doves coo.\n' | install -D /dev/stdin "many/rfc$number.txt"; done
upgraded=(search doves --share many --rs "$rs" --state "$work/upgraded")
expect 0 upgraded "${upgraded[@]}"
for cache in upgraded/library-*/{cards,search}.db; do
    python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).execute("PRAGMA user_version = 1")' "$cache"
done
chmod -R a-w upgraded
P2PDI=$(respecting_modes) expect 6 upgraded "${upgraded[@]}"
chmod -R u+w upgraded
has upgraded.err 'run one search with write access'
expect 0 upgraded "${upgraded[@]}"
has_not upgraded.err warning
