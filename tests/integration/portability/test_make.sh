#!/bin/bash
# `make uninstall` removes only what `make install` puts there, the tests are linked with a packager's flags, an old
# compiler is refused, and a first build works with another compiler, a slow clock or a clone made on Windows.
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

# Apple's make is told what to use instead.
! env -i PATH="$PATH" make -C tree MAKE_VERSION=3.81 help >make.log 2>&1 || fail 'make 3.81 is accepted'
has make.log gmake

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
! env -i PATH="$work:$PATH" make -C tree CC=old-cc deps >make.log 2>&1 || fail 'make deps accepts GCC 15'
has make.log "'old-cc' is missing or too old" 'GCC 16'

# A result that is dropped is a warning, even if the function is static.
for type in di_err cli_exit; do
    printf '#include "p2pdi/front/console/problem.h"\nstatic enum %s f(void) { return 0; }\nint main(void) { f(); }\n' $type >drop.c
    cc -std=c23 -I "$checkout/include" -fsyntax-only drop.c 2>cc.log
    has cc.log nodiscard
done

# The compiler that the user names is the only one.
mkdir only
printf '#!/bin/sh\nexit 127\n' >only/cc
printf '#!/bin/sh\nexec %q "$@"\n' "$(command -v cc)" >only/new-cc
chmod +x only/*
PATH=$work/only:$PATH run_make -n CC=new-cc build/release/src/front/cli/main.o
has make.log 'new-cc -Iinclude'

# A cross-compiler finds the libraries only through CPPFLAGS, which may contain quotes.
mkdir -p sysroot/openssl
echo '#error' >sysroot/openssl/ssl.h
printf '#!/bin/sh\nexec %q -isystem %q "$@"\n' "$(command -v cc)" "$work/sysroot" >only/cross-cc
chmod +x only/cross-cc
! env -i PATH="$work/only:$PATH" make -C tree CC=cross-cc -n >make.log 2>&1 || fail 'make overlooks a missing header'
has make.log openssl/ssl.h
mkdir -p 'my libraries/openssl'
touch 'my libraries/openssl/ssl.h'
PATH=$work/only:$PATH run_make -n CC=cross-cc CPPFLAGS="-I'$work/my libraries'" build/release/src/front/cli/main.o

# A mistyped flag is left for the compiler to report, and is not taken for missing headers.
rm -r tree/build
run_make -n CPPFLAGS=--no-such-flag build/release/src/front/cli/main.o

# The build as the owner of the checkout keeps the compiler and its flags, although sudo clears the environment.
# shellcheck disable=SC2016 # for that script
printf '#!/bin/sh\nprintf "%%s\\n" "$@" >"%s/arguments"\nexit 1\n' "$work" >only/sudo
chmod +x only/sudo
# shellcheck disable=SC2016 # for the linker
rpath='LDFLAGS=-Wl,-rpath,\$$ORIGIN/../lib'
! env -i PATH="$work/only:$PATH" CC=new-cc make -C tree install AS_OWNER=sudo "CFLAGS=-O3 -DNAME='a b'" "$rpath" \
    >make.log 2>&1 || fail 'make install ignores a failed build'
has arguments CC=new-cc "CFLAGS=-O3 -DNAME='a b'" "$rpath"

# With sources from the future, make asks the compiler once, and goes on. A second time ends the endless loop.
mkdir -p future/contrib
cp "$checkout/Makefile" future
ln -s "$checkout"/contrib/{deps,check-compiler} future/contrib
ln -s "$checkout"/{include,src,tests} future
printf '#!/bin/sh\nmkdir probed\n' >future/contrib/probe
chmod +x future/contrib/probe
touch -d '+3 hours' future/Makefile
run_make -C ../future -n build/release/src/front/cli/main.o
has make.log 'cc -Iinclude'

# Git for Windows changes no line end: neither in a script, nor in the inputs of the fuzzers.
command -v git >/dev/null || { echo 'the last step needs git' && exit 77; }
mkdir -p origin/tests/fuzz/corpus/reply
cp "$checkout"/{.gitattributes,contrib/deps} origin
printf 'a line\r\n' >origin/tests/fuzz/corpus/reply/crlf
git -C origin init -q
git -C origin add .
git -C origin -c user.name=test -c user.email=test@example.org commit -qm Sources
git -c core.autocrlf=true clone -q origin windows
diff -r -x .git origin windows >diff.log || fail 'the clone differs: see diff.log'
