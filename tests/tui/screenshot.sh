#!/bin/bash
# Writes docs/screenshot.svg, the picture in README.md. Run by `make screenshot`. Needs root or user namespaces.
#   P2PDI    the program    SCREENSHOT   tests/tui/screenshot, built
set -euo pipefail
: "${LIBRARY:?must name a directory with at least 60 real RFCs}"
cd "$(dirname "$0")/../.."
[[ ${1-} == inside ]] || exec unshare --map-root-user --net --mount tests/tui/screenshot.sh inside

TMPDIR=$(mktemp -d)
trap 'rm -rf "$TMPDIR"' EXIT
export P2PDI_DISCOVER=no TMPDIR TERMINFO=$TMPDIR/terminfo HOME=$TMPDIR XDG_STATE_HOME=$TMPDIR XDG_CONFIG_HOME=$TMPDIR

# The last 60 RFCs of the library: ten for each of six peers.
mkdir "$TMPDIR"/p{0..5}
n=0
while read -r file; do
    cp "$file" "$TMPDIR/p$((n++ % 6))"
done < <(find -H "$LIBRARY" -maxdepth 1 -name 'rfc[0-9]*.txt' | sort -V | tail -n 60)

# A network of its own, in which screenshot.c runs each program on a host by that host's name.
mount -t tmpfs none /run
ip link add switch up type bridge
n=20
for host in server alder birch cedar hazel maple rowan; do
    ip netns add $host
    ip link add $host up master switch type veth peer name eth0 netns $host
    ip -n $host address add "192.168.1.$((n++))/24" dev eth0
    ip -n $host link set eth0 up
    ip -n $host link set lo up
done

# xterm, but what is faint is told by the alternative font, which libvterm can tell us.
infocmp -x -1 xterm-256color |
    sed -e 's/dim=\\E\[2m/dim=\\E[11m/' -e 's/%?%p5%t;2%;/%?%p5%t;11%;/' >"$TMPDIR/source"
tic -x -o "$TERMINFO" "$TMPDIR/source"

"$SCREENSHOT" >"$TMPDIR/picture.svg"
mv "$TMPDIR/picture.svg" docs/screenshot.svg
echo docs/screenshot.svg
