#!/bin/bash
# The disk of the library is mounted after the peer was started, and taken away again: the peer offers what is there.
if [[ -z ${OWN_MOUNTS-} ]]; then
    unshare -rm true 2>/dev/null || { echo "mounting is not allowed here"; exit 77; }
    OWN_MOUNTS=1 exec unshare -rm bash "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# offers_only N: waits until that document is listed, and no other.
offers_only() {
    for ((i = 0; i < patience * 10; i++)); do
        "$P2PDI" ls --rs "$rs" >ls.log 2>&1 || true
        [[ $(grep -owE '86(09|10)' ls.log | sort -u) == "$1" ]] && return
        sleep 0.1
    done
    fail "not only RFC $1 is offered: $(<ls.log)"
}

document disk 8609
document b.rfcs 8610
start_rs rs
start_peer b
offer b 1
mount --bind disk b.rfcs
offers_only 8609
umount -l b.rfcs
offers_only 8610

# The same for a disk on a directory in the library.
mkdir b.rfcs/sub
rm b.rfcs/rfc8610.txt
document b.rfcs/sub 8610
document b.rfcs/sub 8611 # once this is offered, the peer has looked through the new directory
offer b 2
mount --bind disk b.rfcs/sub
offers_only 8609
umount -l b.rfcs/sub
offers_only 8610
mount -t tmpfs disk b.rfcs/sub
offers_only ''
cp disk/rfc8609.txt b.rfcs/sub
offers_only 8609
umount -l b.rfcs/sub
offers_only 8610
say b quit
ended b 0
