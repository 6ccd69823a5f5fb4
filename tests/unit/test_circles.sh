#!/bin/bash
# No files of the program call each other in a circle, and tests/circles finds one that is planted.
set -euo pipefail

check=$(cd "$(dirname "$0")/.." && pwd)/circles
"$check" "${BUILD%-posix}/src"

tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
cd "$tree"
mkdir -p src/a src/b objects/a objects/b
echo 'void one(void); void two(void); void one(void) { two(); }' >src/a/one.c
echo 'void three(void); void two(void); void two(void) { three(); }' >src/a/two.c
compile() {
    for f in a/one a/two b/three; do cc -c -o "objects/$f.o" "src/$f.c"; done
}
echo 'void three(void); void three(void) { }' >src/b/three.c
compile
"$check" objects
# A table of callbacks closes the circle as well.
echo 'void one(void); extern void (*const calls[])(void); void (*const calls[])(void) = {one}; void three(void); void three(void) { }' >src/b/three.c
compile
if out=$("$check" objects); then
    echo 'a planted circle was not found'
    exit 1
fi
[[ $out == 'in a circle of calls: a/one.c, a/two.c, b/three.c' ]]
echo 'the planted circle was found'
