#!/bin/bash
# On a disk that ignores case, as on most Macs, RFC8609.TXT is rfc8609.txt. No text is stored twice or lost there.
if [[ -z ${OWN_MOUNTS-} ]]; then
    unshare -m true 2>/dev/null || { echo "only root can mount exFAT, and not in a container"; exit 77; }
    OWN_MOUNTS=1 exec unshare -m bash "$0" "$@"
fi
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

mkdir disk
truncate -s 32M image
if ! { mkfs.exfat image && mount -t exfat-fuse -o loop image disk; } >mount.log 2>&1; then
    echo "exFAT cannot be mounted here: $(tail -n 1 mount.log)"
    exit 77
fi
trap 'rc=$?; set +e; umount -l disk; (exit $rc); finish_all' EXIT

# One text is right, one is the user's file under the name of an RFC, and one is missing.
fill() {
    mkdir "$1"
    cp b.rfcs/rfc8609.txt "$1/RFC8609.TXT"
    echo '<!doctype html><title>My notes</title>' >"$1/Rfc8610.txt"
}
is_whole() {
    for number in 8609 8610 8611; do cmp "b.rfcs/rfc$number.txt" "$1/rfc$number.txt"; done
    [[ $(grep -rl 'Test Document' "$1" | wc -l) == 3 ]] || fail "a text is there twice: $(find "$1")"
    has "$1/.p2pdi/replaced/rfc8610.txt.1" 'My notes'
}

offering b 8609 8610 8611
for library in updated got served; do fill "disk/$library"; done
for _ in first again; do
    expect 0 update update --from b.rfcs --share disk/updated
    is_whole disk/updated
    expect 0 get get all --rs "$rs" --listen 127.0.0.1:0 --share disk/got
    is_whole disk/got
done

# A running peer goes on serving a text whose name changes its case.
start_peer c --share disk/served
offer c 1
say c 'get all' 'wait rfcs 3 timeout 60' register
event c registered
is_whole disk/served
mv disk/served/{rfc8611.txt,x}
mv disk/served/{x,RFC8611.txt}
document disk/served 8612
offer c 4
ended b 0
expect 0 far get all --rs "$rs" --listen 127.0.0.1:0 --share far
diff -r -x .p2pdi -x rfc8612.txt b.rfcs far
