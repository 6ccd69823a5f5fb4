#!/bin/bash
# One bad file costs `update` only that file, whatever the source is and wherever the file comes in the order.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/integration/helpers/rfc_site.sh
source "$here/../helpers/rfc_site.sh"

P2PDI=$(respecting_modes)

# Each fault is a function of the RFC's number, the source's directory and the library.
unreadable() { chmod 0 "$2/rfc/rfc$1.txt"; }
busy() { echo 503{,,,,,,,,,} >"$2/rfc/rfc$1.txt.how"; }
# Linux refuses to rename a file over a mount point.
irreplaceable() {
    echo '<html>Not Found</html>' >"$3/rfc$1.txt"
    mount --bind "$3/rfc$1.txt" "$3/rfc$1.txt"
}
mend() {
    chmod 644 "$2/rfc/rfc$1.txt"
    rm -f "$2/rfc/rfc$1.txt.how"
    [[ ! -e $3/rfc$1.txt ]] || umount "$3/rfc$1.txt"
}

# try KIND FAULT NUMBER CAUSE
try() {
    local name=$1-$2-$3 from
    local source=site/$name
    mkdir "$source" "$name"
    cp -a site/{rfc,api,rfc-index.txt} "$source"
    case $1 in
    directory) from=$source/rfc ;;
    rsync) from=rsync://127.0.0.1:8873/site/$name/rfc ;;
    web) from=https://mirror.example/$name ;;
    esac
    # rsync needs a second pass for a damaged text with the right size and date.
    head -c "$(stat -c %s site/rfc/rfc8620.txt)" /dev/zero >"$name/rfc8620.txt"
    touch -r site/rfc/rfc8620.txt "$name/rfc8620.txt"
    "$2" "$3" "$source" "$name"

    expect 1 "$name" update --from "$from" --share "$name" --search=no
    has "$name.err" "rfc$3.txt was rejected: $4" '1 rejected' '1 file is missing'
    diff -x .p2pdi -x "rfc$3.txt" -x rfc-index.txt -x errata.json site/rfc "$name"
    mend "$3" "$source" "$name"
    expect 0 "$name" update --from "$from" --share "$name" --search=no
    cmp "site/rfc/rfc$3.txt" "$name/rfc$3.txt"
}

printf 'use chroot = no\nreverse lookup = no\n[site]\npath = %s/site\n' "$work" >rsyncd.conf
"${not_root[@]}" rsync --daemon --no-detach --address 127.0.0.1 --port 8873 --config rsyncd.conf --log-file rsyncd.log </dev/null &
pid[rsyncd]=$!
says rsyncd.log listening

# A site that is busy for every text gets one request after each pause, besides the first of each connection.
busy_site() {
    local n
    mkdir site/busy
    cp -a site/{rfc,rfc-index.txt} site/busy
    for n in {8601..8630}; do busy "$n" site/busy; done
    expect 1 busy update --from https://mirror.example/busy --share busy --search=no
    has busy.err 'cannot download' 'the site is busy'
    (($(grep -c ' /busy/rfc/' requests.log) <= 4 + 3)) || fail "too many requests in requests.log"
}

# The pauses for a busy site take seconds, so all rows run at the same time.
busy_site &
rows=($!)
while read -r kind fault cause; do
    for number in 8601 8615 8630; do
        try "$kind" "$fault" $number "$cause" &
        rows+=($!)
    done
done <<'END'
directory unreadable permission denied
directory irreplaceable it cannot be stored in the library
rsync unreadable it cannot be read at the source: Permission denied
rsync irreplaceable it cannot be stored in the library
web busy the site is busy
web irreplaceable it cannot be stored in the library
END
for row in "${rows[@]}"; do wait "$row"; done

# The disk may also fail to write files that rsync or curl have downloaded.
cc -std=c23 -D_GNU_SOURCE -shared -fPIC -o bad_block.so "$here/../helpers/preload/bad_block.c"
for from in rsync://127.0.0.1:8873/site/rfc https://mirror.example; do
    name=worn-${from%%:*}
    ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 LD_PRELOAD="$work/bad_block.so ${LD_PRELOAD-}" \
        expect 6 worn update --from $from --share "$name" --search=no
    has worn.err 'rfc8625.txt was rejected: it cannot be stored' '3 rejected'
    [[ $(echo "$name"/rfc86?5.txt) == *'?'* ]] || fail "$name has a file that the disk has failed to write"
    diff -x .p2pdi -x 'rfc86?5.txt' -x rfc-index.txt -x errata.json site/rfc "$name"
done

# A full disk, or a library that cannot be written, stops the update and is not blamed on a file.
mkdir -p small closed/.p2pdi/incoming
mount -t tmpfs -o size=64k tmpfs small
head -c 40k /dev/zero >small/ballast
chmod 555 closed
for library in small closed; do
    expect 6 whole update --from site/rfc --share $library --search=no
    has whole.err "cannot store files in $library"
    has_not whole.err 'was rejected'
done
umount small
chmod 755 closed
