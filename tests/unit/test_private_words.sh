#!/bin/bash
# The linter finds private words in comments and identifiers, but not in strings or within other words.
set -euo pipefail

words=$(cd "$(dirname "$0")/.." && pwd)/linters/words
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
mkdir "$tree/src" "$tree/include"

while IFS='|' read -r expected text; do
    for file in src/x.c include/x.h; do
        printf '\n%b\n' "$text" >"$tree/$file"
        status=0
        output=$("$words" "$tree") || status=$?
        rm "$tree/$file"
        [[ -z $expected && $status == 0 && -z $output ]] && continue
        [[ -n $expected && $status == 1 && $output == "$file:2: instead of \"$expected\""* ]] && continue
        echo "status $status and output '$output' for: $text"
        exit 1
    done
done <<'END'
told|bool is_told;
glance|#define WAIT_GLANCE 1
dealings|struct dealings *d;
hall|/* A hall of peers. */
wish|// one wish
anew|puts("/*"); /* starts anew */
lacks|char c = '"'; int lacks;
a get|/* Ends a\n * get. */
|puts("it lacks a get");
|/* We shall use a getter and a new one. */
|int shallow_wishes, data_get;
END
echo 'every private word was found'
