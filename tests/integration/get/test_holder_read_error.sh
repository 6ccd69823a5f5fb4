#!/bin/bash
# A holder names a text that it cannot read, once. It still compresses the others, and shows their pages.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

strace -f -o /dev/null -e inject=syncfs:error=EIO true 2>/dev/null || { echo 'strace cannot make calls fail here'; exit 77; }

# The texts repeat one line, so that compressing them is quick. The dictionary begins with a piece of the first.
mkdir holder.rfcs
awk 'BEGIN {
    for (n = 1; n <= 450; n++) {
        file = "holder.rfcs/rfc" n ".txt"
        printf "Request for Comments: %d\n\n            A Document to Compress, Number %d\n\n", n, n >file
        for (i = 0; i < 700; i++) print "   This line is the same in all documents, and on all pages." >file
        close(file)
    }
}'
touch -d '1 year ago' holder.rfcs/*
has_hashes() { [[ $(python3 -c 'import sqlite3, sys
print(*sqlite3.connect(sys.argv[1]).execute("SELECT count(*) FROM hash").fetchone())' holder.state/peer-*/hashes.db) == 450 ]]; }

# The holder caches its hashes while the disk is sound.
start_rs rs
start_peer holder --search=no --precompress=no
offer holder 450
eventually has_hashes
say holder quit
ended holder 0

allow_for_compression
# LeakSanitizer cannot work on a process that is watched.
printf '#!/bin/bash\nASAN_OPTIONS=%q exec strace -D -f -o /dev/null -P %q -e trace=pread64 -e inject=pread64:error=EIO %q "$@"\n' \
    "${ASAN_OPTIONS-}:detect_leaks=0" "$work/holder.rfcs/rfc1.txt" "$P2PDI" >failing
chmod +x failing
P2PDI=$work/failing start_peer holder -v --search=no
offer holder 450
says holder.err 'cannot compress the whole library'
file=$(echo holder.state/library-*/precompressed)
(($(stat -c %s "$file") > 450 * 72)) || fail 'the other texts are not compressed'
curl -sS --noproxy '*' -w '%{http_code}' "http://$at/read/1" "http://$at/read/2" >pages.log
has pages.log 'cannot read the library or its search index: input/output error' 'A Document to Compress, Number 2'
say holder quit
ended holder 0
[[ $(grep -c 'cannot read RFC 1 from the library: input/output error' holder.err) == 1 ]] || fail 'see holder.err'
