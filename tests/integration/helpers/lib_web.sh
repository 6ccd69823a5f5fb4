#!/bin/bash
# Shared by the tests of the pages: a small library that two peers hold between them. Source it after lib.sh.
# shellcheck disable=SC2034,SC2154 # variables of lib.sh, and for who sources this

hostile='<script>alert("x")</script>'

# memo DIR NUMBER TITLE HEAD-LINE: an RFC with an introduction. The rest of it is read from standard input.
memo() {
    mkdir -p "$1"
    {
        printf '%s\n' 'Network Working Group                                        A. Bird' \
            "Request for Comments: $2                                        Loft" \
            'Category: Informational                                    June 2001' "$4" '' '' "                 $3" '' \
            '1.  Introduction' ''
        for _ in {1..30}; do
            printf '%s\n' '   This memo is about birds, and about the messages that they carry from' \
                '   one loft to another one.  It asks nothing of those who keep no birds.' ''
        done
        cat
    } >"$1/rfc$2.txt"
}

# get URL [ARGUMENT...]: prints the status. The body is in the file page, the head in the file head.
get() { curl -sS --noproxy '*' -o page -D head -w '%{http_code}' "$@" 2>/dev/null; }

answers() { # STATUS URL ARGUMENT...
    local want=$1 got
    shift
    got=$(get "$@")
    [[ $got == "$want" ]] || fail "$1: $got, not $want"
}
leads() { # LOCATION URL ARGUMENT...; LOCATION is the field's value, or the whole address that it means
    local want=$1 got
    shift
    got=$(get "$@" -w '%{http_code} %{redirect_url}')
    [[ $got == "302 $want" ]] || { [[ $got == 302* ]] && grep -qxF "Location: $want"$'\r' head; } ||
        fail "$1: $got, not 302 $want"
}

# shows URL TEXT: waits until that page has the text, and nothing is being indexed.
shows() {
    local until=$((SECONDS + patience))
    local incomplete='results may be incomplete: .*(did not respond in time|too busy)|being indexed'
    until [[ $(get "$1") == 200 ]] && grep -qF -e "$2" page && ! grep -qE "$incomplete" page; do
        ((SECONDS < until)) || fail "$1 does not show '$2': $(cat page)"
        sleep 0.2
    done
}

# two_libraries: the peer $a holds RFC 10, 20 and 30, and the peer $b holds RFC 40. Both are registered at $rs.
two_libraries() {
    memo a.rfcs 10 'Pigeon Post' '' <<END
2.  Details

   A pigeon carries one message.

Bird                                                            [Page 1]
$(printf '\f')
RFC 10                        Pigeon Post                      June 2001

3.  Lofts

   A loft has a roof.
END
    memo a.rfcs 20 'Pigeon Post, Revised' 'Obsoletes: 10' <<END
2.  Details

   A pigeon carries two messages.  It eats what Section 2 of [RFC40]
   names, and it is drawn in Appendix A.

3.  Normative References

   [RFC40]    Bird, A., "Seeds", RFC 40, June 2001.

Appendix A.  Drawing

   +--------------+---------------------------------------+-------------+
   |     beak     |                 wings                 |    tail     |
   +--------------+---------------------------------------+-------------+
END
    memo a.rfcs 30 "Bad $hostile" '' <<END
2.  Worse $hostile

   A raven says $hostile and $(printf 'a%.0s' {1..200}).
END
    memo b.rfcs 40 'Seeds' '' < <(printf '%s\n' '2.  Kinds' '' '   Millet is best.')
    cat >a.rfcs/errata.json <<END
[{"errata_id":"7","doc-id":"RFC10","errata_status_code":"Verified","section":"2",
  "orig_text":"A pigeon carries one message.","correct_text":"A pigeon carries one letter."},
 {"errata_id":"8","doc-id":"RFC10","errata_status_code":"Reported","section":"3","correct_text":"two roofs"},
 {"errata_id":"9","doc-id":"RFC20","errata_status_code":"Rejected","section":"2","correct_text":"three"},
 {"errata_id":"11","doc-id":"RFC30","errata_status_code":"Verified","section":"<script>","orig_text":"<script>",
  "correct_text":"</pre><script>","notes":"<script>","submitter_name":"<script>","submit_date":"<script>"}]
END
    start_rs rs
    start_peer b
    offer b 1
    b=$at
    start_peer a
    offer a 3
    a=$at
    shows "http://$a/search?q=millet" 'read/40?section=2&amp;hit=Millet'
    shows "http://$a/search?q=pigeon" 'read/20'
}
