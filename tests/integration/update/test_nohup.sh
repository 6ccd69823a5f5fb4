#!/bin/bash
# `nohup p2pdi update` goes on when its terminal hangs up, although rsync catches SIGHUP.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document source 8601
# rsync runs this in place of ssh. It holds the first connection until the terminal has hung up.
mkfifo hung_up
cat >remote <<END
#!/bin/sh
! mkdir "$work/begun" 2>/dev/null || read -r _ <"$work/hung_up"
shift
exec "\$@"
END
chmod +x remote

set -m # the job gets a process group, as in a terminal
RSYNC_RSH=$work/remote nohup "$P2PDI" update --from "localhost:$work/source" --share mine --state state --search=no \
    >update.log 2>&1 </dev/null &
job=$!
set +m
exec {release}<>hung_up
eventually test -d begun
kill -HUP -- "-$job"
echo >&"$release"
wait "$job" || fail "the update ends with $?"
cmp source/rfc8601.txt mine/rfc8601.txt
