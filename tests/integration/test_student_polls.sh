#!/bin/bash
# A peer that knows no long polls is left to the rounds.
# shellcheck source=tests/integration/student.sh
source "$(dirname "$0")/student.sh"

# Does the student's log end in two requests of rounds? Only polls have Wait.
is_left_to_rounds() {
    (($(grep -c 'RFC-Index.*Wait:' requests) <= 5)) || fail "the polls go on"
    (($(grep 'RFC-Index.*Since:' requests | tail -n 2 | grep -vc Wait:) == 2)) && grep -q 'RFC-Index.*Wait:' requests
}

unpolled() {
    student "$@"
    start a peer --batch --search=no "${asked[@]}"
    say a register 'sync on'
    eventually is_left_to_rounds
    kill -KILL "${pid[a]}"
    wait "${pid[a]}" 2>/dev/null || true
}

unpolled
unpolled 'Version: 1' 'Version: CLOCK'
unpolled '200 Again.*' '304 Not Modified\r\nIndex-Version: 1\r\n\r\n'
unpolled Again 'OK\r\nDelta: yes'
