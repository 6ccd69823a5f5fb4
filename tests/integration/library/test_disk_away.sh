#!/bin/bash
# Nothing fills the bare mount point of a library whose disk is away.
if [[ -z ${OWN_MOUNTS-} ]]; then
    unshare -rm true 2>/dev/null || { echo "mounting is not allowed here"; exit 77; }
    OWN_MOUNTS=1 exec unshare -rm bash "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering b 8609
mkdir disk 'my usb'
ln -s 'my usb/rfcs' link
peers=(--rs "$rs" --listen 127.0.0.1:0)
is_bare() { [[ -z $(ls -A 'my usb') ]] || fail "the mount point has $(ls -A 'my usb')"; }

mount --bind disk 'my usb'
expect 0 first get all "${peers[@]}" --share 'my usb/rfcs'
umount 'my usb'
for path in 'my usb/rfcs' "$work/my usb/./rfcs/" link; do
    expect 1 get get all "${peers[@]}" --share "$path"
    expect 1 update update --from b.rfcs --share "$path"
    has update.err "nothing is mounted at $work/my usb" 'permanently removed'
done

echo 'doctor and status name the disk'
expect 6 doctor doctor "${peers[@]}" --share 'my usb/rfcs'
mkdir 'my usb/rfcs'
expect 0 status status --share 'my usb/rfcs'
rmdir 'my usb/rfcs'
expect 6 missing status --share 'my usb/rfcs'
for log in doctor.log missing.err status.log; do has $log "nothing is mounted at $work/my usb"; done
is_bare

echo 'a sandbox does not turn the bare mount point into the disk'
mount --bind 'my usb' 'my usb'
expect 1 update update --from b.rfcs --share 'my usb/rfcs'
umount 'my usb'

echo 'a note without an id protects, too'
rm "$(sed -n 's/.*permanently removed, run .rm //p' update.err | tr -d "'\` ").id"
expect 1 update update --from b.rfcs --share 'my usb/rfcs'
is_bare

echo 'a folder that a sandbox or a container has bound is the same folder outside'
mkdir -p sandboxed host/rfcs root
mount --bind sandboxed sandboxed
mount -t tmpfs none root
mkdir root/rfcs
mount --bind host/rfcs root/rfcs
mount --rbind root host
for path in sandboxed host/rfcs; do
    expect 0 inside peer "${peers[@]}" --share $path -c status
    umount -l ${path%/*}
    expect 0 outside update --from b.rfcs --share $path
done

echo 'a container that sees the bare mount point does not make it forget the disk'
rm -r host/rfcs/*
mount -t tmpfs none host/rfcs
expect 0 plugged peer "${peers[@]}" --share host/rfcs -c status
umount host/rfcs
mount --rbind root host
expect 0 inside status --share host/rfcs
umount -l host root
expect 1 outside update --from b.rfcs --share host/rfcs

echo 'a mirror waits, at its start and later'
start m mirror --json "${peers[@]}" --share 'my usb/rfcs'
says m.err 'removed permanently'
is_bare
document b.rfcs 8610
mount --bind disk 'my usb'
eventually test -e disk/rfcs/rfc8610.txt
: >m.err
umount -l 'my usb'
says m.err 'removed permanently'
is_bare

echo 'its advice works'
rm "$(sed -n 's/.*delete the file //p' m.err)"
eventually test -e 'my usb/rfcs/rfc8610.txt'
