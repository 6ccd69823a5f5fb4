#!/bin/bash
# Words for the tests of `p2pdi mcp`. Source it after lib.sh.
# shellcheck disable=SC2154 # variables of lib.sh

memo() {
    printf '%s\n' 'Network Working Group                    A. Bird' "Request for Comments: $1" '' '' "       $2" '' "${@:3}"
}

# pigeons DIR: RFC 20 replaces RFC 10, whose section 2 has become its section 3. Erratum 7 corrects that section.
# Section 4 of RFC 20 is long.
pigeons() {
    local i rules=('' '   A sender MUST tie the capsule to the left leg of the pigeon.  The'
        '   capsule SHOULD weigh less than three grams, and carries a ribbon.' '')
    mkdir -p "$1"
    memo 10 'Pigeon Post' '1.  Introduction' '' '   Birds fly home.' '' '2.  Capsules' "${rules[@]}" >"$1/rfc10.txt"
    {
        memo 20 'Pigeon Post, Revised' '1.  Introduction' '' '   Birds fly home.' '' '2.  Lofts' '' '   They are dry.' '' \
            '3.  Capsules' "${rules[@]}" '4.  Routes' ''
        for ((i = 1; i <= 300; i++)); do
            printf '   A carrier MAY take route %d, which leads over hills and\n   rivers to a town far away.\n\n' "$i"
        done
    } >"$1/rfc20.txt"
    printf '%s\n' '   RFC INDEX' '' '(CREATED ON: 01/02/2020.)' '' \
        '10 Pigeon Post. A. Bird. June 2001. (Format: TXT) (Obsoleted by RFC20)' \
        '     (Status: PROPOSED STANDARD) (DOI: 10.17487/RFC10)' '' \
        '20 Pigeon Post, Revised. A. Bird. May 2005. (Format: TXT) (Obsoletes RFC10)' \
        '     (Status: INTERNET STANDARD) (DOI: 10.17487/RFC20)' '' >"$1/rfc-index.txt"
    printf '[{"errata_id":"7","doc-id":"RFC20","errata_status_code":"Verified","errata_type_code":"Technical",%s}]' \
        '"section":"3","orig_text":"the left leg of the pigeon","correct_text":"the \u001b right leg of the pigeon"' \
        >"$1/errata.json"
}

# stall_searches ARGUMENT...: with these options and --state stalled, a search waits until the script ends. A process
# holds the lock for writing the search index, as if it built that.
stall_searches() {
    expect 0 prepare status "$@" --state "$work/stalled"
    python3 -c 'import fcntl, signal, sys
with open(sys.argv[1], "w") as file:
    fcntl.lockf(file, fcntl.LOCK_EX, 1, 1)
    print("held", flush=True)
    signal.pause()' stalled/library-*/search.db.lock >lock.log &
    # shellcheck disable=SC2034 # lib.sh ends it
    pid["lock"]=$!
    says lock.log held
}

# reply NAME: reads the next line of that server into $line and reply.log.
reply() {
    next_line "$1" || fail "$1 does not answer"
    printf '%s\n' "$line" >reply.log
}

# request ID TOOL ARGUMENTS: prints a call.
request() { printf '{"jsonrpc":"2.0","id":%s,"method":"tools/call","params":{"name":"%s","arguments":%s}}' "$@"; }

# call NAME TOOL ARGUMENTS TEXT...: the answer has each of the texts.
call() {
    say "$1" "$(request 1 "$2" "$3")"
    reply "$1"
    has reply.log "${@:4}"
}
