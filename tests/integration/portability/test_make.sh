#!/bin/bash
# `make uninstall` removes only what `make install` puts there, the tests are linked with a packager's flags, and an old
# compiler is refused.
checkout=$(realpath "$(dirname "$0")/../../..")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# A tree of its own, so that make writes nothing into the checkout.
mkdir tree
ln -s "$checkout"/{Makefile,contrib,docs,include,src,tests} tree
run_make() { env -i PATH="$PATH" make -C tree "$@" >make.log 2>&1 || fail "make $*: see make.log"; }

mkdir -p 'my papers/docs'
touch 'my papers'/{README.md,thesis.txt,docs/GUIDE.md,docs/notes.md}
run_make uninstall DESTDIR="$work" DOCDIR='/my papers'
[[ $(find 'my papers' -type f | sort) == $'my papers/docs/notes.md\nmy papers/thesis.txt' ]] || fail "left: $(find 'my papers')"
rm 'my papers'/{thesis.txt,docs/notes.md}
run_make uninstall DESTDIR="$work" DOCDIR='/my papers'
[[ ! -e 'my papers' ]] || fail 'the empty directories stay'

"$checkout/contrib/check-compiler" cc || { echo 'the remaining steps need a cc that can build p2pdi' && exit 77; }
links() { run_make -n build/release/tests/unit/common/test_buf CONF_TEST_LD=-fuse-ld=gold "$@"; }
links
has make.log -fuse-ld=gold
links LDFLAGS=-Wl,-z,pack-relative-relocs
has_not make.log -fuse-ld=gold

# A compiler that is too old is named before anything is built.
printf '#!/bin/sh\nexec cc -U__clang__ -U__GNUC__ -D__GNUC__=15 "$@"\n' >old-cc
chmod +x old-cc
! env -i PATH="$work:$PATH" make -C tree CC=old-cc -n >make.log 2>&1 || fail 'make accepts GCC 15'
has make.log "'old-cc' is missing or too old" 'GCC 16'
has_not make.log main.c
