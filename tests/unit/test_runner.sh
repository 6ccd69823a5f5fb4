#!/bin/bash
# The runner must count what cmocka and scripts say, and must not be fooled by a test that dies,
# hangs, runs nothing, or succeeds with a sanitizer's report somewhere. It is run over made-up tests.
set -euo pipefail

tests=$(cd "$(dirname "$0")/.." && pwd)
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
mkdir -p "$tree"/tests/{unit,integration/x,sim,torture,lists,support} "$tree/build/tests/unit"
cp "$tests"/{run,isolate} "$tree/tests"
cp "$tests"/support/{run_one,unshared,optional.sh} "$tree/tests/support"
mkdir "$tree/contrib"
printf '#!/bin/sh\necho cat rare-tool\n' >"$tree/contrib/deps"
printf '#!/bin/bash\nexit 0\n' >"$tree/tests/layers"
chmod +x "$tree/tests/layers" "$tree/contrib/deps"
touch "$tree"/tests/lists/{seeds,sanitized,heavy}
failures=0
unset ASAN_OPTIONS UBSAN_OPTIONS TSAN_OPTIONS SEED FULL LIBRARY SYSTEM CI JITTER CASE OPTIONAL_PROGRAMS # those that the outer runner set
export ISOLATED=yes # saves the time of tests/isolate, where a step is not about it

program() { # NAME, what it does on standard input
    : >"$tree/tests/unit/test_$1.c"
    { echo '#!/bin/bash' && cat; } >"$tree/build/tests/unit/test_$1"
    chmod +x "$tree/build/tests/unit/test_$1"
}

script() { # NAME, what it does on standard input
    cat >"$tree/tests/integration/x/test_$1.sh"
}

expect() { # TEST EXIT-CODE CLOSING-LINE [TEXT]; all tests of a variant are "variant:NAME"
    local out rc=0 test=$1 variant=release
    if [[ $test == variant:* ]]; then
        variant=${test#*:} test=''
    fi
    out=$(TEST_TIMEOUT=${limit-100} V='' "$tree/tests/run" "$variant" "$tree/build" ${test:+"$test"} 2>&1) || rc=$?
    kept=$(sed -n 's/^ *its files are kept in //p' <<<"$out")
    [[ -z $kept ]] || left=$(cat "$kept/left" 2>&1) || true
    [[ -z $kept ]] || rm -rf "${kept%/*/tmp}"
    out=$(sed '/^ *its files are kept in /d' <<<"$out")
    out=$(sed -E 's/after [0-9]+\.[0-9] s/after N.N s/' <<<"$out")
    if [[ $rc != "$2" || ${out##*$'\n'} != "$3" || $out != *"${4-}"* ]]; then
        printf 'expected %s, %s, "%s" of %s; got %s:\n%s\n' "$2" "$3" "${4-}" "$1" "$rc" "$out"
        failures=$((failures + 1))
    fi
}

program good <<'END'
echo '[==========] Running 2 test(s).
[ RUN      ] a
[       OK ] a
[ RUN      ] b
[       OK ] b
[==========] 2 test(s) run.
[  PASSED  ] 2 test(s).'
END
expect unit/test_good 0 '2 passed, 0 failed, 0 skipped'

# ThreadSanitizer is spared what starts no thread, like this program.
: >"$tree/tests/unit/test_one_thread.c"
cp /bin/true "$tree/build/tests/unit/test_one_thread"
expect variant:tsan 0 '2 passed, 0 failed, 0 skipped' 'left out, since tsan finds nothing new there: 2 tests'
expect variant:release 1 '3 passed, 1 failed, 0 skipped' 'ran no test'

program mixed <<'END'
echo '[==========] Running 3 test(s).
[ RUN      ] a
[       OK ] a
[ RUN      ] b
no such disk here
[  SKIPPED ] b
[ RUN      ] c
[  FAILED  ] c
[==========] 3 test(s) run.
[  PASSED  ] 1 test(s).
[  SKIPPED ] 1 test(s), listed below:
[  SKIPPED ] b
[  FAILED  ] 1 test(s), listed below:
[  FAILED  ] c'
exit 1
END
expect unit/test_mixed 1 '1 passed, 1 failed, 1 skipped' $'\nFAILED unit/test_mixed: c\n1 passed'

program skips <<'END'
echo '[==========] Running 1 test(s).
[ RUN      ] b
no such disk here
[  SKIPPED ] b
[==========] 1 test(s) run.
[  PASSED  ] 0 test(s).
[  SKIPPED ] test_skips: 1 test(s), listed below:
[  SKIPPED ] b'
END
expect unit/test_skips 0 '0 passed, 0 failed, 1 skipped' 'skipped (no such disk here): unit/test_skips'

program dies <<'END'
echo '[==========] Running 3 test(s).
[ RUN      ] a
[       OK ] a
[ RUN      ] b'
kill -ABRT $$
END
expect unit/test_dies 1 '1 passed, 1 failed, 0 skipped' $'\nFAILED unit/test_dies: b (ended by SIGABRT after N.N s; 1 not run)\n'
sed -i 's/^kill.*/exit 0/' "$tree/build/tests/unit/test_dies"
expect unit/test_dies 1 '1 passed, 1 failed, 0 skipped' $'\nFAILED unit/test_dies: b (1 not run)\n'

# A real program: its failure names the error, the helper's line and the test's own line. CASE chooses its functions.
cat >"$tree/tests/unit/test_real.c" <<'END'
#include "p2pdi/common/base/err.h"
#include "test.h"
static void helper(enum di_err err) { assert_int_equal(err, DI_OK); }
TEST(works) { helper(DI_OK); }
TEST(breaks) { helper(DI_BUSY); }
TEST(asserts) { assert_true(1 + 1 == 3); }
END
cc -g -D_GNU_SOURCE -pthread -I"$tests/../include" -I"$tests/support" -o "$tree/build/tests/unit/test_real" \
    "$tree/tests/unit/test_real.c" "$tests"/support/{test,test_main,failure}.c "$BUILD/libp2pdi.a" -lcmocka -lm
expect test_real 1 '1 passed, 1 failed, 0 skipped' 'err is DI_BUSY (too busy to respond), not DI_OK'
! getconf GNU_LIBC_VERSION &>/dev/null ||
    expect test_real 1 '1 passed, 1 failed, 0 skipped' $'test_real.c:3 in helper\n     |   at tests/unit/test_real.c:5 in breaks'
if "$tree/tests/run" --list tsan "$tree/build" 2>/dev/null | grep -x unit/test_real; then
    echo 'ThreadSanitizer would run a program that uses locks, but starts no thread'
    failures=$((failures + 1))
fi
CASE='wor*' expect test_real 0 '1 passed, 0 failed, 0 skipped'
CASE=wor expect test_real 1 '0 passed, 1 failed, 0 skipped' 'no function matches CASE=wor'
CASE=asserts expect test_real 1 '0 passed, 1 failed, 0 skipped' $'\nFAILED unit/test_real: asserts (1 + 1 == 3 '
rm "$tree/tests/unit/test_real.c"

program nothing <<'END'
exit 0
END
expect unit/test_nothing 1 '0 passed, 1 failed, 0 skipped' 'ran no test'

program wrong_exit <<'END'
echo '[==========] Running 1 test(s).
[       OK ] a
[  PASSED  ] 1 test(s).'
exit 3
END
expect unit/test_wrong_exit 1 '1 passed, 1 failed, 0 skipped'

: >"$tree/tests/unit/test_unbuilt.c"
expect unit/test_unbuilt 1 '0 passed, 1 failed, 0 skipped'

script good <<'END'
test -d "$TMPDIR" && test "${P2PDI##*/}" = p2pdi
END
expect integration/x/test_good 0 '1 passed, 0 failed, 0 skipped'
script bad <<<'echo why not; exit 1'
expect integration/x/test_bad 1 '0 passed, 1 failed, 0 skipped' $'why not\n     to repeat it: make check T=integration/x/test_bad\n'
script writes <<'END'
echo evidence >"$TMPDIR/left"; exit 1
END
expect test_writes 1 '0 passed, 1 failed, 0 skipped'
if [[ $left != evidence ]]; then
    echo "a failed test does not keep its files: $left"
    failures=$((failures + 1))
fi
rm "$tree/tests/integration/x/test_writes.sh"

# A name, a path, a folder or a pattern chooses tests. A choice without a match fails.
expect test_good 0 '3 passed, 0 failed, 0 skipped'
expect tests/unit/test_good.c 0 '2 passed, 0 failed, 0 skipped'
expect integration/ 1 '1 passed, 1 failed, 0 skipped'
expect 'x/*oo?' 0 '1 passed, 0 failed, 0 skipped'
expect test_goo 2 'integration/x unit' "no test matches 'test_goo'"
CASE=any expect x/test_good 1 '0 passed, 1 failed, 0 skipped' '(no step matches CASE=any)'

script away <<<'echo first; echo needs a network; exit 77'
expect integration/x/test_away 0 '0 passed, 0 failed, 1 skipped' '(needs a network)'
script hangs <<<'sleep 60'
limit=1 expect integration/x/test_hangs 1 '0 passed, 1 failed, 0 skipped' $'\nFAILED integration/x/test_hangs.sh (timed out after 1 s)\n'
# These two have the exit codes of a timeout.
script killed <<<'kill -KILL $$'
expect integration/x/test_killed 1 '0 passed, 1 failed, 0 skipped' '(ended by SIGKILL after N.N s)'
script impatient <<<'echo "FAILED: no answer"; exit 124'
expect integration/x/test_impatient 1 '0 passed, 1 failed, 0 skipped' '(FAILED: no answer)'

# A test that runs a missing program is skipped at once, also if it hides the error. In CI it fails.
script lacks <<<'rare-tool 2>/dev/null & sleep 6000'
limit=6000 expect integration/x/test_lacks 0 '0 passed, 0 failed, 1 skipped' 'skipped (rare-tool is not installed): integration/'
CI=true expect integration/x/test_lacks 1 '0 passed, 1 failed, 0 skipped' '(rare-tool is not installed)'
program lacks <<<'printf "[====] Running 3 test(s).\n[       OK ] a\n"; rare-tool'
expect unit/test_lacks 0 '1 passed, 0 failed, 2 skipped' 'skipped (rare-tool is not installed): unit/'
script typo <<<'unlisted-tool'
expect integration/x/test_typo 1 '0 passed, 1 failed, 0 skipped'

script signals <<'END'
for signal in INT QUIT; do ! sh -c "kill -$signal \$\$" || exit 1; done
END
if env --default-signal=INT true 2>/dev/null; then
    trap '' INT QUIT
    ISOLATED='' expect integration/x/test_signals 0 '1 passed, 0 failed, 0 skipped'
    trap - INT QUIT
fi

# A test gets the listed variables, and nothing else of its user's.
script apart <<'END'
[[ ${P2PDI_SHARE-}${http_proxy-}:$ROUNDS:$TZ:$(umask):$HOME == ":a b:UTC:0022:$TMPDIR" && $(ulimit -n) != 100 ]]
END
umask 077
ulimit -S -n 100
ISOLATED='' P2PDI_SHARE=mine http_proxy=proxy TZ=Asia/Tokyo ROUNDS='a b' \
    expect integration/x/test_apart 0 '1 passed, 0 failed, 0 skipped'

# Only the simulations, the rows and a full run keep the real timeouts.
script factor <<'END'
echo "factor ${P2PDI_TIMEOUT_FACTOR-unset}"; exit 77
END
P2PDI_TIMEOUT_FACTOR=3 expect integration/x/test_factor 0 '0 passed, 0 failed, 1 skipped' '(factor 20)'
FULL=1 expect integration/x/test_factor 0 '0 passed, 0 failed, 1 skipped' '(factor unset)'
for dir in sim torture; do
    cp "$tree/tests/integration/x/test_factor.sh" "$tree/tests/$dir"
    expect $dir/test_factor 0 '0 passed, 0 failed, 1 skipped' '(factor unset)'
    rm "$tree/tests/$dir/test_factor.sh"
done

# JITTER reaches the test, with its library. The loader only complains about this one.
echo 'stalls by' >"$tree/build/jitter.so"
script stalled <<'END'
echo "$(<"$LD_PRELOAD") $JITTER"; exit 1
END
ISOLATED='' JITTER=300,20 expect integration/x/test_stalled 1 '0 passed, 1 failed, 0 skipped' \
    $'stalls by 300,20\n     to repeat it: make check T=integration/x/test_stalled JITTER=300,20\n'
for bad in 300 0,20 300,100 1s,20; do
    JITTER=$bad expect integration/x/test_good 2 \
        "tests/run: JITTER=$bad is not MS,PERCENT, such as 300,20 (1 to 99999 ms, 1 to 99 percent)"
done

echo integration/x/test_good >"$tree/tests/lists/heavy"
if [[ $("$tree/tests/run" --heavy release "$tree/build") != *$'\n1 passed, 0 failed, 0 skipped' ]]; then
    echo '--heavy does not run just what is listed'
    failures=$((failures + 1))
fi
printf 'integration/x/test_good\nunit/test_go*\n' >"$tree/tests/lists/posix"
if [[ $("$tree/tests/run" --posix release "$tree/build") != *$'\n3 passed, 0 failed, 0 skipped' ]]; then
    echo '--posix does not run just what is listed'
    failures=$((failures + 1))
fi
if [[ $("$tree/tests/run" --list --heavy release "$tree/build") != integration/x/test_good.sh ]]; then
    echo '--list --heavy does not print just what is listed'
    failures=$((failures + 1))
fi
: >"$tree/tests/lists/heavy"

# The seed is always the same, but for a full run. Seeds that once failed run as well, unless a seed is given.
script seeded <<'END'
[[ $SEED:${ONLY_SEED-} == 1: ]] || { echo "seed $SEED:${ONLY_SEED-}"; exit 1; }
END
expect integration/x/test_seeded 0 '1 passed, 0 failed, 0 skipped'
FULL=1 expect integration/x/test_seeded 1 '0 passed, 1 failed, 0 skipped' '| seed '
printf '# a comment\nintegration/x/test_seeded 77 why\nintegration/x/test_good 78\n' >"$tree/tests/lists/seeds"
expect integration/x/test_seeded 1 '1 passed, 1 failed, 0 skipped' 'seed 77:1'
SEED=5 expect integration/x/test_seeded 1 '0 passed, 1 failed, 0 skipped' 'seed 5:'
echo 'integration/x/test_gone 77' >"$tree/tests/lists/seeds"
expect integration/x/test_seeded 2 "tests/lists/seeds: there is no test 'integration/x/test_gone'"
: >"$tree/tests/lists/seeds"

# A sanitizer runs the scripts that are listed for it, or for all.
printf 'integration/x/test_good\nintegration/x/test_bad asan\n' >"$tree/tests/lists/sanitized"
for want in 'asan test_bad.sh test_good.sh' 'tsan test_good.sh'; do
    got=$("$tree/tests/run" --list "${want%% *}" "$tree/build" 2>/dev/null | sed -n 's|^integration/x/||p' | xargs)
    if [[ $got != "${want#* }" ]]; then
        echo "expected $want; got $got"
        failures=$((failures + 1))
    fi
done

script report <<<'echo "==1==ERROR: AddressSanitizer: heap-use-after-free"'
expect integration/x/test_report 1 '0 passed, 1 failed, 0 skipped' 'sanitizer report'
script race <<<'echo "WARNING: ThreadSanitizer: data race"'
expect integration/x/test_race 1 '0 passed, 1 failed, 0 skipped' 'sanitizer report'
# A server whose output goes nowhere still writes its report where the runner told it to.
script daemon <<'END'
log=${UBSAN_OPTIONS##*log_path=}
echo 'x.c:1:2: runtime error: signed integer overflow' >"${log%%:*}.123"
END
expect integration/x/test_daemon 1 '0 passed, 1 failed, 0 skipped' 'x.c:1:2'

# What a test leaves running is ended with it: the reader of the pipe then sees its end. The pipe is
# opened before the process starts: one that is ended on its way there would leave the reader waiting.
mkfifo "$tree/fifo"
script leaves <<<"exec >'$tree/fifo' 2>&1; sleep 600 &"
timeout 100 cat "$tree/fifo" &
reader=$!
expect integration/x/test_leaves 0 '1 passed, 0 failed, 0 skipped'
if ! wait "$reader"; then
    echo "a process outlived its test"
    failures=$((failures + 1))
fi

((failures == 0)) || exit 1
echo "the runner was not fooled"
