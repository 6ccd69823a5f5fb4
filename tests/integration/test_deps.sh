#!/bin/bash
# contrib/deps waits for another apt, and tells a user whom sudo refuses what to ask for. Scripts play these programs.
deps=$(realpath "$(dirname "$0")/../../contrib/deps")
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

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
