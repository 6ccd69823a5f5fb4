#!/bin/bash
# The real promtool evaluates the alert rule of INSTALL.md on what a real mirror says in /metrics.
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$root/tests/integration/helpers/signed.sh"
promtool=$(PATH=$PATH:$root/build command -v promtool) || { echo 'promtool is missing: run tests/promtool' && exit 77; }

sed -n '/^    groups:/,/^$/s/^    //p' "$root/docs/INSTALL.md" >rules.yml
"$promtool" check rules rules.yml

# alerts COUNT REGISTERED LACKING AGE: waits until the gauges match these patterns. Two such hours give COUNT alerts.
alerts() {
    local want="_registered[^ ]* $2 .*_lacking[^ ]* $3 .*_age_seconds[^ ]* $4 " end=$((SECONDS + patience))
    until curl -sS --noproxy '*' "http://$at/metrics" >metrics.log && [[ $(grep -v '^#' metrics.log | tr '\n' ' ') =~ $want ]]; do
        ((SECONDS < end)) || fail "the gauges are not ${*:2}"
        sleep 0.1
    done
    cat >test.yml <<END
rule_files: [rules.yml]
tests:
- interval: 1m
  input_series:
$(sed -nE "s/^(p2pdi_.*) (.*)/  - {series: '\1', values: '\2+0x120'}/p" metrics.log)
  promql_expr_test:
  - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 2h, exp_samples: [{labels: '{}', value: $1}]}
END
    "$promtool" test rules test.yml
}

signer librarian
for number in 8609 8610; do document a.rfcs "$number"; done
sign a.rfcs
mv a.rfcs/rfc8610.txt .
offering a 8609
at=$rs alerts 0 0 0 0

echo "an old index"
mkdir old.rfcs
printf '%s\n' 'RFC INDEX' '(CREATED ON: 08/21/2021.)' '' '8609 A Title. A. Author. July 2019. (Format: TXT) (Status: EXPERIMENTAL)' '' \
    >old.rfcs/rfc-index.txt
start_peer old
offer old 0
alerts 1 1 0 '[0-9]{9}'
say old quit
ended old 0

echo "a mirror lacks an RFC, gets it, and loses its server"
start mirror mirror --json --rs "$rs" --trust "$signer" --listen 127.0.0.1:0 --share mirror.rfcs --state "$work/mirror.state"
event mirror listening
at=127.0.0.1:$(field port)
alerts 1 1 1 -1
mv rfc8610.txt a.rfcs
alerts 0 1 0 -1
kill -TERM "${pid[rs]}"
ended rs 143
alerts 1 0 0 -1
