#!/bin/bash
# contrib/deps waits for another apt, tells a user whom sudo refuses what to ask for, and goes on without optional programs.
# Scripts play the package managers.
deps=$(realpath "$(dirname "$0")/../../../contrib/deps")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

mkdir bin
play() { printf '#!/bin/sh\n%s\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }
installs() { rm -f calls && PATH=$work/bin:$PATH CC=cc "$deps" build >deps.log 2>&1; }
play cc '! grep -q uthash'
play id 'echo 1000'
play sleep :
play apt-cache false
play sudo 'exec "$@"'

# shellcheck disable=SC2016 # for that script
play apt-get 'echo "$1" >>calls; [ "$(grep -c "$1" calls)" = 3 ] || { echo "E: Could not get lock" >&2; exit 100; }'
installs || fail "it does not wait: $(<deps.log)"
[[ $(xargs <calls) == 'update update update install install install' ]] || fail "it has called: $(<calls)"
has deps.log 'waiting'

# shellcheck disable=SC2016
play apt-get 'echo "$1" >>calls; [ "$1" != update ] || { echo "E: no Release file" >&2; exit 100; }'
installs || fail "one dead source stops it: $(<deps.log)"
has calls install

play apt-get 'echo "E: No space" | tee -a calls >&2; exit 100'
! installs || fail "a failure of apt is ignored"
has deps.log 'No space'
has_not deps.log 'waiting'

play sudo 'echo sudo >>calls; exit 1'
! installs || fail "a refusal is ignored"
[[ $(<calls) == sudo ]] || fail "it has called: $(<calls)"
has deps.log 'as root' 'apt-get install -y --no-install-recommends uthash-dev'

# This machine has none of the tests' programs, and its package manager refuses each list that has a certain package.
rm bin/apt-*
for tool in cat cut env grep sed tr true uname uniq bash make; do ln -s "$(type -P $tool)" bin; done
play sudo 'exec "$@"'
refusing() {
    play "$1" "case \"\$* \" in *' $2 '*) exit 1 ;; esac; echo \"\$*\" >>calls"
    rm -f calls && PATH=$work/bin CC=cc "$deps" build test >deps.log 2>&1
}
for manager in apk dnf apt-get; do
    refusing $manager mandoc || fail "$manager: one refused program stops it: $(<deps.log)"
    has calls uthash jq fish
    has deps.log 'continuing without mandoc;'
done
has calls --no-remove
! refusing apt-get uthash-dev || fail 'it goes on without a library'
has deps.log 'cannot install uthash-dev'

# The benchmarks' services are announced. On a terminal, they are installed only after a yes.
python=$(type -P python3)
benches() { rm -f calls && "$@" env PATH="$work/bin" CC=cc "$deps" bench >deps.log 2>&1; }
on_terminal() { "$python" -c 'import pty, sys; pty.spawn(sys.argv[2:])' "$@" <<<"$1"; }
benches </dev/null
has deps.log 'start services' redis-server
has calls redis-server
benches on_terminal y
has calls redis-server
benches on_terminal ''
has calls ripgrep
has_not calls redis-server nginx transmission-daemon opentracker

play apt-get :
play clang-format-22 :
env -i PATH="$work/bin" make -s -C "${deps%/contrib/*}" format FORMATTED= >make.log 2>&1 || fail 'make format fails: see make.log'
has_not make.log installing

play cc :
play pkg-config :
rm bin/sudo
refusing apt-get nothing || fail "without sudo, missing programs stop it: $(<deps.log)"
has deps.log 'as root' 'continuing without'

# On macOS, `make check` is the smoke test. A script plays the second make.
rm bin/uname
play uname 'echo Darwin'
for status in 0 1; do
    play again "echo \"\$*\" >'$work/calls'; exit $status"
    rc=0
    env -i PATH="$work/bin" make -j1 -C "${deps%/contrib/*}" check MAKE=again >make.log 2>&1 || rc=1
    ((rc == status)) || fail "the smoke test ends with $status, and make check does not"
    has calls smoke
    has make.log 'Most tests need Linux'
done
