#!/bin/bash
# A silent holder makes one refresh of the pages slow. A few seconds later, they show a new holder's RFC all the same.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"

has_page() { [[ -e first.done ]] || ! advance_clock 500; }

offering silent 10
freeze "${pid[silent]}"
with_factor 1 with_stopped_clock start_peer front
front=$at
{ get "$front/list" && touch first.done; } >/dev/null &
eventually has_page
kill -CONT "${pid[silent]}"

document new.rfcs 20
start_peer new
offer new 1
advance_clock 6000
shows "$front/list" read/20
