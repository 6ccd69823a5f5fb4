#!/bin/bash
# A download keeps the title that its holder lists, unless --trust is set.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
. "$(dirname "$0")/../helpers/signed.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home
guess='The Test Document Number 8601'

# has_title NAME TITLE: restarts that peer, and checks the title that it lists for its own copy.
has_title() {
    expect 0 own peer --json --rs "$rs" --listen 127.0.0.1:0 --share "$1.rfcs" \
        --state "$work/$1.state" -c 'wait rfcs 1 timeout 60; index'
    has own.log "\"title\":\"$2\""
}

# download NAME HOLDER ARGUMENT...: a new peer reads all indexes, and downloads from that holder.
download() {
    expect 0 "$1" peer --json --rs "$rs" --listen 127.0.0.1:0 --share "$1.rfcs" \
        --state "$work/$1.state" "${@:3}" -c "pquery; rfcquery; get 8601 from ${holder[$2]}"
    [[ ! -e $1.rfcs/.p2pdi/rfc-index.txt ]] || fail "$1 has the title from an index"
}

# The index is added after signing, so nobody has signed its title.
signer librarian
document indexed.rfcs 8601
sign indexed.rfcs
index 01/02/2020 'Listed Title' >indexed.rfcs/rfc-index.txt
document edition.rfcs 8601 100
index 01/02/2020 'Other Edition' >edition.rfcs/rfc-index.txt
document untitled.rfcs 8601
index 01/02/2020 'RFC 8601' >untitled.rfcs/rfc-index.txt

start_rs rs
declare -A holder
start_holder() {
    start_peer "$1"
    offer "$1" 1
    holder[$1]=$at
}

# Neither the placeholder nor the title of another edition replaces the guess.
start_holder edition
start_holder untitled
download guessing untitled
has_title guessing "$guess"

say untitled quit
ended untitled 0
start_holder indexed
download first indexed
has_title first 'Listed Title'
download second edition
has_title second 'Other Edition'

download trusting indexed --trust "$signer"
has_title trusting "$guess"

# The library's own index takes precedence.
index 01/03/2020 'Own Title' >first.rfcs/rfc-index.txt
has_title first 'Own Title'
