#!/bin/bash
# A peer that knows no long polls is left to the rounds.
poll_clock_py=$(realpath "$(dirname "$0")/../helpers/poll_clock.py")
# shellcheck source=tests/integration/helpers/student.sh
source "$(dirname "$0")/../helpers/student.sh"

# Does the student's log end in two requests of rounds? Only polls have Wait.
is_left_to_rounds() {
    (($(grep -c 'RFC-Index.*Wait:' requests) <= 5)) || fail "the polls go on"
    (($(grep 'RFC-Index.*Since:' requests | tail -n 2 | grep -vc Wait:) == 2)) && grep -q 'RFC-Index.*Wait:' requests
}

unpolled() {
    student "$@"
    with_stopped_clock start a peer --batch --search=no "${asked[@]}"
    python3 -I "$poll_clock_py" clock "${pid[a]}" &
    pid[clock]=$!
    say a register 'sync on'
    eventually is_left_to_rounds
    kill -KILL "${pid[a]}" "${pid[clock]}"
    wait "${pid[a]}" "${pid[clock]}" 2>/dev/null || true
}

unpolled
unpolled 'Version: 1' 'Version: CLOCK'
unpolled '200 Again.*' '304 Not Modified\r\nIndex-Version: 1\r\n\r\n'
unpolled Again 'OK\r\nDelta: yes'
