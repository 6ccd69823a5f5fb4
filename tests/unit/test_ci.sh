#!/bin/bash
# .ci/run runs the sections that it is given, hands root what the user skipped, and fails for a test that never ran.
# It runs in a made-up checkout with the real runner, where scripts play make and the other programs.
set -euo pipefail

top=$(cd "$(dirname "$0")/../.." && pwd)
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
cd "$tree"
mkdir -p .ci bin contrib tests/{unit,browser,mcp,linters,lists,packaging,support} build/release/tests/unit
cp "$top"/.ci/{run,unrun} .ci
cp "$top/tests/run" tests
cp "$top"/tests/support/{run_one,unshared,optional.sh} tests/support
cp "$top/tests/linters/tidy" tests/linters
touch tests/lists/{seeds,sanitized,heavy,posix,excused} tests/unit/test_half.c
unset JITTER FULL V OPTIONAL_PROGRAMS
export ISOLATED=yes PATH=$tree/bin:$PATH

play() { # PROGRAM, what it does on standard input
    { echo '#!/bin/bash' && cat; } >"$1"
    chmod +x "$1"
}

# expect EXIT-CODE PATTERN COMMAND...: the pattern is for its output, as one line.
expect() {
    local out rc=0
    out=$("${@:3}" 2>&1) || rc=$?
    [[ $rc == "$1" && ${out//$'\n'/ } =~ $2 ]] && return
    printf 'FAILED: expected %s and "%s" of %s; got %s:\n%s\n' "$1" "$2" "${*:3}" "$rc" "$out"
    exit 1
}

for program in bin/micromamba contrib/deps tests/{browser/install,mcp/install,promtool,released,newest,packaging/packages,layers}; do
    play "$program" </dev/null
done
play bin/chrt <<<'shift 2; exec "$@"' # a busy machine has no idle time
play bin/make <<'END'
echo "make $*;"
[[ $* != *slow-lint || ! -e flawed ]] || exit 2
[[ $* != *T=*unit/test_mounts* ]] || MAY_MOUNT=yes tests/run release build/release unit/test_mounts
END
play tests/awkward <<'END'
[[ $1 == check ]] || exit 0
tests/run release build/release && sed -i 's/^0 /1000 /' build/outcomes
END
play tests/unit/test_mounts.sh <<'END'
[[ -n ${MAY_MOUNT-} ]] || { echo 'only root mounts'; exit 77; }
END
play build/release/tests/unit/test_half <<'END'
echo '[==========] Running 2 test(s).
[ RUN      ] a
[       OK ] a
[ RUN      ] b
too slow
[  SKIPPED ] b
[  PASSED  ] 1 test(s).
[  SKIPPED ] 1 test(s), listed below:
[  SKIPPED ] b'
END

expect 2 "^.ci/run: there is no section 'lnit'; there are: tools lint " .ci/run asan lnit
expect 0 'quick-lint;.*make asan;.* 3 passed, 0 failed, 0 skipped$' .ci/run asan lint
expect 1 'FAILED unit/test_mounts never ran \(only root mounts\)' .ci/run user unrun

# A missing micromamba is reported before the first section.
mkdir bare
ln -s "$(command -v dirname)" "$(command -v nproc)" "$(command -v mkdir)" bare
expect 2 '^.ci/run: the section newest needs micromamba' env PATH="$tree/bare" .ci/run

# A whole run forgets earlier ones, and has the verdict of the analysis that ran beside it.
echo '0 ran unit/test_half:b' >>build/outcomes
touch flawed
expect 1 'slow-lint;.* unrun: unit/test_half:b never ran \(too slow\) to repeat it: .ci/run analysis unrun ' .ci/run
expect 1 'to repeat it: .ci/run analysis 1 passed, 1 failed' .ci/run analysis
rm flawed
echo 'unit/test_half:b it needs a year' >tests/lists/excused
expect 0 'excused: unit/test_half:b \(it needs a year\).* 0 failed, 2 skipped$' .ci/run

touch tests/unit/test_new.sh
expect 1 'FAILED unit/test_new never ran \(no section has started it\)' .ci/unrun
printf 'unit/test_new\nunit/test_half:gone why\n' >>tests/lists/excused
expect 1 'excused: unit/test_new is no test, or lacks its reason.*unit/test_half:gone is no test' .ci/unrun

# Only a good verdict of clang-tidy is remembered, and only for the same text, flags and configuration.
play bin/clang-22 <<<'cat x.c'
play bin/clang-tidy-22 <<'END'
[[ $1 == --version || ! -e flawed ]] || { echo 'a flaw'; exit 1; }
END
touch x.c .clang-tidy
expect 0 '^$' tests/linters/tidy x.c
touch flawed
expect 1 'a flaw' tests/linters/tidy x.c -DOTHER
for changed in x.c x.c .clang-tidy; do
    echo more >$changed
    expect 1 'a flaw' tests/linters/tidy x.c
    : >$changed
done
expect 0 '^$' tests/linters/tidy x.c

# The analyzer follows fewer paths only in a file that the last release has, too.
play bin/clang-tidy-22 <<'END'
[[ $1 == --version ]] || { echo "$*" >>calls; cat calls; exit 1; }
END
git init -q
git add x.c
play tests/released <<<"echo $(git write-tree)"
expect 1 'max-nodes.*-DLAST$' tests/linters/tidy x.c -DLAST # a finding is checked again at full depth
rm calls
FULL=1 expect 1 '-DLAST$' tests/linters/tidy x.c -DLAST
touch new.c
expect 1 '-DLAST$' tests/linters/tidy new.c -DLAST
echo more >x.c
expect 1 '-DLAST$' tests/linters/tidy x.c -DLAST
expect 1 '^$' grep max-nodes calls

# A finding that only the shallow run makes does not count.
play bin/clang-tidy-22 <<<'[[ $* != *max-nodes* ]]'
: >x.c
expect 0 '^$' tests/linters/tidy x.c -DLAST
