#!/bin/bash
# `sign` and `key` are killed before each rename. A list holds all the same, and no copy of a key stays.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"
if [[ ${VARIANT-release} != release ]] || ! strace -o /dev/null true 2>/dev/null; then
    echo "this needs strace, and a program without sanitizers"
    exit 77
fi

# killed N ARGUMENT...: runs p2pdi, and kills it before its Nth rename. False: it has fewer.
killed() {
    local calls='?rename,?renameat,renameat2' rc=0
    { strace -qq -o /dev/null -e "trace=$calls" -e "inject=$calls:signal=KILL:when=$1" "$P2PDI" "${@:2}"; } \
        >killed.log 2>&1 </dev/null || rc=$?
    ((rc == 0 || rc == 137)) || fail "p2pdi ${*:2}: exit code $rc"
    ((rc == 137))
}

holds() {
    rm -rf state
    expect 0 verify verify --share "$1" --state "$work/state" --trust "$signer"
    has_not verify.err rejected
}

export TMPDIR=$work
signer librarian
document lib 8601
sign lib
document lib 8602
for ((first = 1; ; first++)); do
    rm -rf once
    cp -r lib once
    killed $first sign --with librarian --share once || break
    holds once
    document once 8603
    for ((second = 1; ; second++)); do # the next one finds what the first has left
        rm -rf twice
        cp -r once twice
        killed $second sign --with librarian --share twice || break
        holds twice
    done
    holds twice
    has verify.err '3 matching'
    (cd twice && sha256sum --quiet --strict -c SHA256SUMS)
    [[ $(ls -A twice/.p2pdi) == .gitignore ]] || fail "left behind: $(ls -A twice/.p2pdi)"
done
((first > 2)) || fail "sign was killed only $((first - 1)) times"

expect 0 new key new --key keys/key
read -r key _ _ name <new.log
killed 1 key new --key keys/key || fail "key new was not killed"
[[ $(grep -rlF -e "$key" keys | wc -l) == 2 ]] || fail "the kill has left no copy"
expect 0 drop key drop "$name" --key keys/key
[[ -z $(ls -A keys) ]] || fail "left behind: $(ls -A keys)"
