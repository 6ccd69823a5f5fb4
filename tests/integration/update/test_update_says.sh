#!/bin/bash
# `update` names the cause of a failure among all that ssh and rsync print, and says that it ignores `down`.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document source 8601
# This stands in for ssh: it prints $NOISE, and runs rsync on this machine unless $REFUSAL has a line.
cat >remote <<'END'
#!/bin/sh
printf '%s\n' "$NOISE" >&2
[ -z "$REFUSAL" ] || { printf '%s\n' "$REFUSAL" >&2; exit 255; }
shift
exec "$@"
END
chmod +x remote
export RSYNC_RSH=./remote NOISE REFUSAL

warning="Warning: Permanently added 'far' (ED25519) to the list of known hosts."
while IFS='|' read -r NOISE REFUSAL cause; do
    expect 1 update update --from far:nosuch --share library
    has update.err "$cause"
    [[ $NOISE == *"$cause"* ]] || has_not update.err "$NOISE"
done <<END
$warning||nosuch" failed
Notice: for members only||nosuch" failed
$warning|me@far: Permission denied (publickey).|Permission denied
$warning|zsh:1: command not found: rsync|command not found
Notice: for members only|ssh: connect to host far port 22: Connection refused|Connection refused
** Upgrade the server: https://example.org/pq.html|Received disconnect from far: Too many failures|Too many failures
** Upgrade the server: https://example.org/pq.html|sh: 1: rsync: not found|not found
** Upgrade the server: https://example.org/pq.html|zsh:1: command not found: rsync|command not found
zsh:1: command not found: rsync|rsync: [Receiver] safe_write failed to write 4 bytes to socket: Broken pipe (32)|not found
Offending ED25519 key in known_hosts:1|Host key verification failed.|Host key verification failed
END

# A greeting on standard output breaks rsync's protocol.
sed -i "2s/.*/echo 'Good morning'/" remote
REFUSAL='' expect 1 update update --from far:source --share library
has update.err 'is your shell clean?' 'start-up files'

ignores="update\` ignores the \`down\` setting"
expect 0 plain update --from source --share library
has_not plain.err "$ignores"
P2PDI_DOWN=1m expect 0 variable update --from source --share library
has variable.err "$ignores"
mkdir -p "$XDG_CONFIG_HOME/p2pdi"
while IFS='|' read -r setting check; do
    echo -e "$setting" >"$XDG_CONFIG_HOME/p2pdi/config"
    expect 0 file update --from source --share library
    "$check" file.err "$ignores"
done <<'END'
down = 1m|has
down = 0|has_not
down = slow|has_not
peer.down = 1m|has_not
down = 1m\nverify.down = 2m|has
END
P2PDI_DOWN=0 expect 0 lifted update --from source --share library
has_not lifted.err "$ignores"
