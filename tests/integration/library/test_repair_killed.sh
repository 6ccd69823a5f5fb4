#!/bin/bash
# `verify --repair` is killed before each call that changes the disk. The old version stays under one of its two names,
# the RFC's name always has one whole version, and the next run ends the repair. TRUST=1: the same
# with a signed list, which the repair has to bring first.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"
if [[ ${VARIANT-release} != release ]] || ! strace -f -o /dev/null true 2>/dev/null; then
    echo "this needs strace, and a program without sanitizers"
    exit 77
fi

offering b 8609
document old 8609 150
repair=(verify --repair 8609 --rs "$rs" --share mine --state "$work/state")
if [[ -n ${TRUST-} ]]; then
    signer librarian
    sign b.rfcs
    repair+=(--trust "$signer")
    for ((tries = 0; tries < patience * 10; tries++)); do # until the holder has seen the list
        ! "$P2PDI" "${repair[@]}" --share old >first.log 2>&1 || break
        sleep 0.1
    done
    rm -r old
    document old 8609 150
fi
old_is_here() {
    local file
    for file in mine/rfc8609.txt mine/.p2pdi/replaced/*; do
        cmp -s old/rfc8609.txt "$file" && return
    done
    return 1
}

kills=0 between=0
for call in ftruncate pwrite64 fdatasync fsync mkdirat linkat renameat renameat2 unlinkat; do
    for ((nth = 1; ; nth++)); do
        rm -rf mine state/trust
        cp -r old mine
        rc=0
        (strace -f -o /dev/null -e "trace=?$call" -e "inject=?$call:signal=KILL:when=$nth" \
            "$P2PDI" "${repair[@]}" || exit) >killed.log 2>&1 || rc=$?
        ((rc != 0)) || break
        ((rc == 137)) || fail "$call $nth: status $rc"
        ((++kills))
        old_is_here || fail "$call $nth: the old version is lost"
        [[ ! -e mine/SHA256SUMS.sig || -e mine/SHA256SUMS ]] || ((++between))
        if cmp -s old/rfc8609.txt mine/rfc8609.txt; then
            ! compgen -G 'mine/.p2pdi/replaced/*' >/dev/null || ((++between))
        else
            cmp b.rfcs/rfc8609.txt mine/rfc8609.txt || fail "$call $nth: the name has neither version"
        fi
        expect 0 again "${repair[@]}"
        cmp b.rfcs/rfc8609.txt mine/rfc8609.txt
        old_is_here || fail "$call $nth: the next run lost the old version"
        [[ -z ${TRUST-} ]] || diff -r -x .p2pdi b.rfcs mine || fail "$call $nth: the list is not whole"
    done
done
((between > 0)) || fail "none of $kills kills came between two renames that belong together"
echo "$kills kills"
