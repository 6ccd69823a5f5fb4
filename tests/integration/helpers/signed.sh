#!/bin/bash
# Words for tests with a signed list. Source it after lib.sh.

# signer NAME: makes the SSH key NAME, and sets $signer to its fingerprint as OpenSSH prints it.
signer() {
    if ! command -v ssh-keygen >/dev/null; then
        echo "this needs ssh-keygen"
        exit 77
    fi
    ssh-keygen -q -t ed25519 -N '' -C '' -f "$1"
    # shellcheck disable=SC2034 # for who sources this
    signer=$(ssh-keygen -l -f "$1" | cut -d' ' -f2)
}

# sign DIR [KEY]: signs it, by default with the key "librarian".
sign() { expect 0 sign sign --with "${2:-librarian}" --share "$1" --yes; }

# index DATE TITLE: an rfc-index.txt with that title for RFC 8601.
index() {
    printf '\n   (CREATED ON: %s.)\n\n8601 %s. A. Author. May 2019. (Format: TXT) (Status:\n' "$1" "$2"
    printf '     INFORMATIONAL) (DOI: 10.17487/RFC1)\n\n'
}

# becomes FILE OTHER: waits until the two are the same.
becomes() {
    local tries
    # shellcheck disable=SC2154 # of lib.sh
    for ((tries = 0; tries < patience * 20; tries++)); do
        cmp -s "$1" "$2" && return
        sleep 0.05
    done
    fail "$1 does not become $2"
}
