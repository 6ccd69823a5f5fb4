#!/bin/bash
# Odd environments, configurations, arguments, scripts and streams: p2pdi refuses each with its exit code and a useful
# message, or does what it can. tests/unit/front/test_options.c and test_batch.c have the wrong values.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

offering b 8609
b=$at

# under ENVIRONMENT... -- CODE NAME ARGUMENT...: expect, with these variables.
under() {
    local set=() want=0 name=''
    while [[ $1 != -- ]]; do set+=("$1") && shift; done
    want=$2 name=$3
    shift 3
    local rc=0
    timeout "$patience" env "${set[@]}" "$P2PDI" "$@" >"$name.log" 2>"$name.err" </dev/null || rc=$?
    ((rc == want)) || fail "${set[*]} p2pdi $*: exit code $rc, not $want: $(<"$name.err")"
}

# environments
# Without HOME the program asks /etc/passwd, which must not lead it to the user's files.
echo "root:x:0:0::$work/own:/bin/sh" >passwd
printf '#!/bin/bash\nexec unshare -m%s sh -c %q - %q "$@"\n' "$( ((EUID == 0)) || echo r)" \
    'mount --bind passwd /etc/passwd && exec "$@"' "$P2PDI" >p2pdi.own
chmod +x p2pdi.own
can_feign_home() { [[ ! -e /var/run/nscd/socket ]] && ./p2pdi.own --version &>/dev/null; }
if can_feign_home; then
    P2PDI=./p2pdi.own under -u HOME -u XDG_CONFIG_HOME -u XDG_STATE_HOME -- 0 nohome peer --print-config
    P2PDI=./p2pdi.own under HOME= XDG_CONFIG_HOME=relative XDG_STATE_HOME=relative -- 0 relative peer --print-config
    has nohome.log "$work/own/.local/state/p2pdi"
fi
mkdir -p system/etc
echo 'workers = 7' >system/etc/p2pdi.conf
under P2PDI_SYSTEM_ROOT="$work/system" -- 0 system peer --print-config
has system.log 'workers = 7'
under P2PDI_WORKERS= -- 0 empty peer --print-config
under P2PDI_WORKERS=many -- 2 many peer --print-config
has many.err P2PDI_WORKERS
under P2PDI_RS="$rs" -- 0 rs peers
has rs.log "${b%:*}"

# configurations
mkdir -p conf/p2pdi
config=conf/p2pdi/config
head -c 70000 /dev/zero | tr '\0' '#' >$config
under XDG_CONFIG_HOME="$work/conf" -- 2 large peer --print-config
has large.err "$config"
printf '%s\n' 'rs = one' 'rs = one' 'peer.workers = 2' 'workers = 3' 'rs = two' >$config
under XDG_CONFIG_HOME="$work/conf" -- 0 twice peer --print-config
has twice.log 'rs = two '
has twice.err "$config:5: " "$config:2; to use both, write them as A,B"
[[ $(wc -l <twice.err) == 1 ]] || fail "other lines get warnings: $(<twice.err)"
expect 0 twice peer --print-config --rs one --rs two --up 1m --up 2m
[[ $(<twice.err) == *'--rs two replaces --rs one; to use both, write them as A,B' ]] || fail "$(<twice.err)"
printf 'workers = 3\0\n' >$config
under XDG_CONFIG_HOME="$work/conf" -- 2 nul peer --print-config
rm $config && mkdir $config
under XDG_CONFIG_HOME="$work/conf" -- 2 directory peer --print-config
has directory.err "cannot read $work/$config: it is a directory"

# Another user's home, which sudo may leave, is neither read nor written.
if ((EUID == 0)) && can_feign_home; then
    mkdir -p guest/.config/p2pdi
    echo nonsense >guest/.config/p2pdi/config
    chown -R 65534 guest
    P2PDI=./p2pdi.own under -u XDG_CONFIG_HOME -u XDG_STATE_HOME HOME="$work/guest" -- 0 guest rs --print-config
    has guest.log "state = $work/own/"
fi

# addresses and directories
expect 6 bind peer -c status --rs "$rs" --share a.rfcs --state "$work/a.state" --listen 192.0.2.1:0
expect 3 rstwo peers --rs 127.0.0.1:1,127.0.0.1:2
expect 0 rsnext peers --rs "127.0.0.1:1,$rs"
expect 6 state rs --listen 127.0.0.1:0 --state "$work/$(printf 'd%.0s' {1..250})/$(printf 'd%.0s' {1..4000})"

# which documents
expect 0 dash ls --rs "$rs" -- 8609
expect 4 nothing ls --rs "$rs" 99999
expect 4 wrongwords ls --rs "$rs" no such title
has wrongwords.err "no peer has an RFC matching 'no such title': the active peers reported no matches"
for words in 'document number' 'DOCUMENT 8609' RFC8609.txt '1, 8600-8609'; do
    # shellcheck disable=SC2086 # words, as a shell passes them
    expect 0 words ls --rs "$rs" $words
    has words.log 'The Test Document Number 8609'
done
expect 0 commas get rfc8609,RFC8609.txt 8609-8609, "${asked[@]}"
cmp a.rfcs/rfc8609.txt b.rfcs/rfc8609.txt
expect 0 own peer -c index "${asked[@]}" # lists what is here, even right after the start
has own.log 'The Test Document Number 8609'
rm -rf a.rfcs

# scripts
expect 2 two peer -c status script.txt "${asked[@]}"
expect 6 nofile peer --batch nosuch.txt "${asked[@]}"
has nofile.err nosuch.txt '  try: p2pdi peer --batch FILE'
expect 6 directory peer --batch "$work" "${asked[@]}"
has directory.err "cannot read $work: it is a directory"
printf '# a comment\r\nstatus\r\n\n; ;status ; # another\n-get 1 from 999\nsleep 0.01\nquit\nget 99999\n' >script.txt
expect 0 file peer --batch script.txt "${asked[@]}"
(($(grep -c 'registered: no' file.log) == 2)) || fail "status was not printed twice: $(<file.log)"
has file.err "unknown peer '999'"
# as editors save it
for form in 'status\r\n\r\nquit\r\n' '\xef\xbb\xbfstatus\nquit' '# caf\xc3\xa9\rstatus\rquit\r'; do
    printf %b "$form" >saved.txt
    expect 0 saved peer --batch=saved.txt "${asked[@]}"
    has saved.log 'registered: no'
    "$P2PDI" peer --batch "${asked[@]}" <saved.txt >saved.log 2>saved.err || fail "$form on standard input"
    has saved.log 'registered: no'
done
for form in UTF-16 UTF-16LE UTF-16BE UTF-32 WINDOWS-1252; do
    printf '# caf\xc3\xa9\r\n1\r\n' | iconv -f UTF-8 -t $form >saved.txt
    chmod 600 saved.txt
    for command in 'peer --batch=saved.txt' 'peer --batch' 'get -' 'get 1 --key saved.txt'; do
        read -ra words <<<"$command"
        ! "$P2PDI" "${words[@]}" "${asked[@]}" <saved.txt >saved.log 2>saved.err || fail "$command accepts $form"
        has saved.err 'it is not UTF-8' 'save it as UTF-8'
    done
    ! "$P2PDI" key add --key new.key <saved.txt 2>saved.err || fail "key add accepts $form"
    has saved.err 'it is not UTF-8'
    install -D saved.txt converted/p2pdi/config
    XDG_CONFIG_HOME=$work/converted expect 2 saved peer --print-config
    has saved.err 'it is not UTF-8'
    has_not saved.err 'try:'
done
{
    printf 'get '
    head -c 2000000 /dev/zero | tr '\0' 1
    printf '\n'
} >long.txt
expect 2 long peer --batch long.txt "${asked[@]}"
printf 'sta\0tus\n' >nul.txt
expect 2 nulscript peer --batch nul.txt "${asked[@]}"
expect 1 unknown peer -c 'rfcquery 999' "${asked[@]}"
expect 1 refused peer -c 'rfcquery 127.0.0.1:1' "${asked[@]}"
expect 0 anyway peer -c "-rfcquery 127.0.0.1:1; rfcquery $b; index 'no such'; index 86??; get 8609 from $b; transfers" "${asked[@]}"
cmp a.rfcs/rfc8609.txt b.rfcs/rfc8609.txt
has anyway.err "no RFCs match 'no such': nothing was found on any active peer"
expect 1 wait peer -c 'wait rfcs 5 timeout 0' "${asked[@]}"

# rfcquery gets the list of peers by itself.
fresh=(--rs "$rs" --listen 127.0.0.1:0 --share c.rfcs --state "$work/c.state")
expect 0 atonce peer -c 'rfcquery; index document number; index no such' "${fresh[@]}"
has atonce.err '1 peer is active' '1 RFC known, 1 copy' 'no RFCs match no such: nothing was found on any active peer'
has atonce.log 'The Test Document Number 8609'
(($(wc -l <atonce.log) == 2)) || fail "an empty table was printed: $(<atonce.log)"
expect 0 unasked peer -c 'index; pquery; index' "${fresh[@]}"
(($(grep -c 'nothing to list: no peers have been queried yet; run .rfcquery. first' unasked.err) == 2)) ||
    fail "no word of rfcquery: $(<unasked.err)"
expect 3 noserver peer -c rfcquery --rs 127.0.0.1:1 "${fresh[@]:2}"

# streams that are closed
"$P2PDI" --version <&- >version.log 2>&- || fail "without standard input and error"
has version.log p2pdi
rc=0
"$P2PDI" peers --rs "$rs" <&- >&- 2>&- || rc=$?
((rc <= 1)) || fail "without any stream: $rc"
