#!/bin/bash
# A file that the disk has failed to write gets no final name from `get`, a mirror or `update`, whatever syncfs says.
# The other files are stored, and a second run stores the rest.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"

cc -std=c23 -D_GNU_SOURCE -shared -fPIC -o bad_block.so "$here/../helpers/preload/bad_block.c"

# on_disk WORDS COMMAND...
on_disk() {
    BAD_DISK=$1 ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 LD_PRELOAD="$work/bad_block.so ${LD_PRELOAD-}" "${@:2}"
}

# lacks DIR NUMBER...: the directory has the source's files, except for these.
lacks() {
    local dir=$1
    shift
    [[ $(diff -x '.*' b.rfcs "$dir") == "$(printf 'Only in b.rfcs: rfc%s.txt\n' "$@")" ]] ||
        fail "$dir does not lack exactly $*: $(diff -q -x '.*' b.rfcs "$dir")"
}

offering b {8600..8639}
for disk in ext4 overlay zfs denied; do
    update=(update --from b.rfcs --share "$disk.updated" --search=no)
    on_disk $disk expect 6 update "${update[@]}"
    has update.err 'rfc8605.txt was rejected: it cannot be stored' 'rfc8635.txt was rejected'
    lacks "$disk.updated" 86{0..3}5
    expect 0 update "${update[@]}"
    diff -x '.*' b.rfcs "$disk.updated"

    get=(get all --rs "$rs" --listen 127.0.0.1:0 --share "$disk.got" --state "$work/$disk.state")
    on_disk $disk expect 1 get "${get[@]}"
    lacks "$disk.got" 86{0..3}5
    ! compgen -G "$disk.got/.rfc*.part" || fail "a later run could resume a damaged part"
    expect 0 get "${get[@]}"
    diff -x '.*' b.rfcs "$disk.got"
done

echo 'a mirror reports the failure, and stores only the other files'
has_the_others() { (($(compgen -G 'm.rfcs/rfc86?[!5].txt' | wc -l) == 36)); }
on_disk 'ext4 always' start m mirror --json --rs "$rs" --listen 127.0.0.1:0 --share m.rfcs --state "$work/m.state"
until event m failed && [[ $(field rfc) == 8635 ]]; do :; done
eventually has_the_others
kill "${pid[m]}"
ended m 143
lacks m.rfcs 86{0..3}5

echo 'an update reads a file again if the kernel may have forgotten its error'
[[ ${SYSTEM-} != posix ]] || exit 0 # this disk fails in syncfs
for disk in evicted 'evicted overlay'; do
    rm -rf evicted
    BAD_FILE=evicted/.p2pdi/incoming/rfc8610.txt on_disk "$disk" expect 6 update update --from b.rfcs --share evicted --search=no
    lacks evicted 8610
done
