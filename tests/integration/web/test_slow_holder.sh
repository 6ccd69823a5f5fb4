#!/bin/bash
# A visitor who waits for a slow holder does not delay the pages that come from other holders.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"

offering quick 10
document slow.rfcs 20 100000
start_peer slow --up 2k
offer slow 1
start_peer front --trace
shows "$at/list" 'read/20'
shows "$at/list" 'read/10'

curl -sS --noproxy '*' -o slow.page "$at/read/20" &
says front.err 'GET RFC 20 '
answers 200 "$at/read/10"
has page 'Line 200 of document 10'
[[ ! -e slow.page ]] || fail 'the second visitor had to wait for the first'
