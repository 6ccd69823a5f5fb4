#!/bin/bash
# A script prints the total for each holder. With --quiet it does not, even as JSON, and neither does get.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering holder 8601 8602
here=(--rs "$rs" --listen 127.0.0.1:0 --state "$work/mine.state" --json)

expect 0 script peer "${here[@]}" --share script -c 'get all'
has script.log '"event":"holder"'
expect 0 quiet peer "${here[@]}" --share quiet --quiet -c 'get all'
expect 0 get get all "${here[@]}" --share get
for log in quiet.log get.log; do
    has "$log" '"event":"complete"'
    has_not "$log" '"event":"holder"'
done
