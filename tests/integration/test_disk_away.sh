#!/bin/bash
# Nothing fills the bare mount point of a library whose disk is away.
if [[ -z ${OWN_MOUNTS-} ]]; then
    unshare -rm true 2>/dev/null || { echo "mounting is not allowed here"; exit 77; }
    OWN_MOUNTS=1 exec unshare -rm bash "$0" "$@"
fi
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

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
    has update.err "nothing is mounted at $work/my usb" 'gone for good'
done

echo 'a mirror waits, at its start and later'
start m mirror --json "${peers[@]}" --share 'my usb/rfcs'
says m.err 'gone for good'
is_bare
document b.rfcs 8610
mount --bind disk 'my usb'
eventually test -e disk/rfcs/rfc8610.txt
: >m.err
umount -l 'my usb'
says m.err 'gone for good'
is_bare

echo 'its advice works'
rm "$(sed -n 's/.*delete the file //p' m.err)"
eventually test -e 'my usb/rfcs/rfc8610.txt'
