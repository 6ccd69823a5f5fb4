#!/bin/bash
# The extra peer that records the messages: what its text can do to the report, and what happens when it fails.
# shellcheck source=tests/integration/helpers/experiment/preload.sh
source "$(dirname "$0")/../helpers/experiment/preload.sh"
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

build_preload peers.c
mkdir logs tmp rfcs
export TMPDIR=$work/tmp
small=(experiment --peers 2 --files 1 --up 0 --task "1,2")
said() { tr -s ' \n' ' ' <"$1" >one-line && has one-line "${@:2}"; }
clean() {
    ! grep -qsaF "$work/tmp" /proc/[0-9]*/cmdline || fail 'processes are left'
    [[ -z $(ls -A tmp) ]] || fail "files are left: $(ls -A tmp)"
}
# extra SCRIPT COMMAND...: runs the command with that script in place of the extra peer.
extra() {
    printf '#!/bin/bash\n%s\n' "$1" >extra.sh
    chmod +x extra.sh
    LD_PRELOAD=$preload PEER_LOGS=$work/logs EXTRA_SCRIPT=$work/extra.sh "${@:2}"
}

echo "documents stay text, and the user's key and settings do not matter"
for rfc in 9001 9002; do
    printf 'Network Working Group\nRequest for Comments: %s\n\n\n    %s\n\nAbstract\n\n   %s\n' \
        $rfc '<b>Paths</b> like C:\temp' $'</pre><script>\e[2J' >rfcs/rfc$rfc.txt
done
export XDG_CONFIG_HOME=$work/keyed
expect 0 key key new
P2PDI_QUIET=yes P2PDI_COMPRESS=always expect 0 text "${small[@]}" --rfcs rfcs --out text
python3 "$experiment/sentences.py" text
has text/report.html '>&lt;b&gt;Paths&lt;/b&gt; like C:\temp</td>' '&lt;/pre&gt;&lt;script&gt; [2J'
has text/report.txt $'9001\t<b>Paths</b> like C:\\temp\t127.0.0.1\t'
has_not text/report.html '<b>' '<script' $'\e'
has_not text/report.txt $'\e'
has_not text.log REGISTER 'extra peer'
clean

echo 'P0 loses its limit, so the recording does not take long'
LD_PRELOAD=$preload PEER_LOGS=$work/logs expect 0 slow "${small[@]}" --rfcs rfcs --up 5k --out slow
[[ $(grep -la 'limit up off' logs/* | wc -l) == 1 ]] || fail 'not exactly one peer lost its limit'

echo 'P0 passes nothing on in the task distributed, and holds the smallest document with only some seeds'
for rfc in 1 2; do document sizes "900$rfc" $((20 * rfc)); done
for seed in 1 2 3; do
    expect 0 shares experiment --peers 2 --files 1 --up 0 --task distributed --rfcs sizes --seed $seed --out shares
    has shares/report.txt 'Protocol messages'
done

echo 'each request gets its own response, even if exchanges overlap'
message() { printf '%s\n' "$1" && printf '   %s\n' "${@:2}" && echo; }
ok='P2P-DI/1.0 200 OK'
{
    message '-> rs' 'REGISTER P2P-DI/1.0'
    message '<- rs' "$ok" 'Cookie: ****'
    message '-> rs' 'PQUERY P2P-DI/1.0'
    message '-> rs' 'KEEP-ALIVE P2P-DI/1.0'
    message '<- rs' "$ok" 'Active-Peers: 2'
    message '<- rs' "$ok" 'Reachable: yes'
    message '<- rs' 'Hostname\tPeer'
    message '-> p0' 'GET RFC-Index P2P-DI/1.0'
    message '<- rs' "$ok" 'Active-Peers: 3' 'Index-Version: of the server'
    message '<- p0' "$ok" 'Index-Version: of P0'
    message '<- p0' 'RFC\tTitle'
    message '-> p0' 'GET RFC 1 P2P-DI/1.0'
    message '<- p0' "$ok" 'SHA-256: 0'
    message '-> rs' 'LEAVE P2P-DI/1.0'
    message '<- rs' "$ok" 'Active-Peers: 4' 'Content-Length: 0'
    message '<- rs' "$ok" 'Content-Length: 0'
} >trace
extra "cat $work/trace >&2" expect 0 overlap "${small[@]}" --out overlap
said overlap/report.txt "PQUERY P2P-DI/1.0 Response: $ok Active-Peers: 2 Hostname" \
    "KEEP-ALIVE P2P-DI/1.0 Response: $ok Reachable: yes" "RFC-Index P2P-DI/1.0 Response: $ok Index-Version: of P0 RFC" \
    "LEAVE P2P-DI/1.0 Response: $ok Content-Length: 0"

echo 'a failed recording is stated, and the experiment is complete'
while IFS='|' read -r script reason; do
    rm -rf failed
    extra "$script" expect 0 failed "${small[@]}" --out failed </dev/null
    said failed.err "could not be recorded: ${reason%.}"
    for report in failed/report.txt failed/report.html; do
        said $report "could not be recorded: $reason"
        has_not $report P2P-DI incomplete:
    done
    jq -e '.runs | length == 2' failed/report.json >/dev/null
done <<'END'
kill -KILL $$|the extra peer ended prematurely.
echo '{"event":"error","t":0,"what":"cannot register","why":"refused"}'; exit 3|cannot register: refused.
printf -- '-> 127.0.0.1:1\n   REGISTER P2P-DI/1.0\n' >&2|the trace of the extra peer is incomplete.
END

echo 'an extra peer that hangs is given up'
patience=$((3 * patience)) with_factor 1 extra 'while :; do sleep 0.1; done' expect 0 hung "${small[@]}" --out hung
said hung/report.txt 'could not be recorded: the extra peer did not finish in time.'
clean

echo 'Ctrl-C during the recording keeps the finished run'
extra ": >$work/started; while :; do sleep 0.1; done" start stopped "${small[@]}" --out stopped
eventually test -e started
kill -INT "${pid[stopped]}"
ended stopped 130
said stopped/incomplete-1/report.txt 'In the centralised case, P0 sent' 'could not be recorded: the experiment ended first.'
clean
