#!/bin/bash
# A search for the subject of an RFC opens at its beginning: locally, through a peer, on a web page
# and in the assistant's tool.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"
export XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home

# rfc NUMBER TITLE [HEADING TEXT]...
rfc() {
    {
        memo "$1" "$2"
        printf '%s\n\n   %s\n\n' "${@:3}"
    } >"holder.rfcs/rfc$1.txt"
}
mkdir holder.rfcs
rfc 8601 'The Marmalade Protocol' \
    'IESG Note' 'This note precedes the abstract.' \
    Abstract 'This document specifies a way to carry jars.' \
    '1.  Introduction' 'Jars travel between two hosts.' \
    '2.  Lids' 'Marmalade needs a lid. The marmalade protocol closes each jar.' \
    '3.  IANA Considerations' 'There is one registry.' \
    '3.1.  Marmalade Registry' 'IANA has made the Marmalade registry for Marmalade.'
rfc 8602 'Toast Transfer' \
    '1.  Introduction' 'Slices travel between two hosts.' \
    '2.  Browning Toast' 'Toast is brown.'
rfc 8603 'Letter Format' \
    Abstract 'This document specifies letters.' \
    '1.  Fields' 'A letter has fields.' \
    Acknowledgements 'We thank all who sent comments by snailmail.' \
    "Author's Address" 'Snailmail: 1 Loft Lane'
rfc 8604 'Preserves and Pickling' \
    Abstract 'This document is about food.' \
    '1.  Introduction' 'Food spoils.' \
    '2.  Pickling' 'Pickling needs vinegar.'
rfc 8605 'The Jam-Flavour Header Field' \
    Abstract 'This document defines a new field for HTTP.' \
    '1.  Introduction' 'Jars differ.' \
    '2.  The Jam-Flavour Header Field' 'The Jam-Flavour header field names the fruit.'
rfc 8606 'The use_spoon Option for 4x4 Jars' \
    Abstract 'This document is about cutlery.' \
    '1.  Sending use_spoon to 4x4 Jars' 'A host sends use_spoon first. 4x4 jars accept it.'
rfc 8607 'Fork Use' \
    Abstract 'This document is about tines.' \
    '1.  Holding a Fork' 'Hosts use the left hand for a fork.'
rfc 8608 'The Scone Format' \
    Abstract 'This document is about baking.' \
    '1.  Scone Grammar' 'Scone raisins are counted. Scone raisins are dried. Raisins fill a scone.' \
    '2.  Raisins' "$(printf 'They are dark and sweet. %.0s' {1..20})" \
    '3.  Cream' 'Scone cream is clotted.'
for number in 8611 8612; do
    rfc $number Postage \
        '1.  Introduction' 'Stamps are needed for snailmail [RFC8603].' \
        '2.  Options' 'A host may send use_fork [RFC8607].' \
        '3.  Catering' 'Clerks are paid in scone cream [RFC8608].'
done
# These RFCs push RFC 8602 off the holder's list of candidates for "brown".
for ((number = 7001; number <= 7130; number++)); do
    rfc "$number" 'Brown Paper' '1.  Introduction' 'Brown paper is brown.'
done

start_rs nobody
alone=(--share holder.rfcs --rs "$rs")
start_rs rs
start_peer holder
offer holder 140
indexed "$at"

# sections FILE: prints the first hit's RFC, and the headings of its sections.
sections() {
    python3 -c 'import json, sys
event = json.loads(sys.stdin.readline())
hit = event.get("hits", [event])[0]
print(hit["rfc"], "/".join(section["title"] for section in hit["sections"]))' <"$1"
}

while IFS='|' read -r -u 3 query wanted why; do
    expect 0 local search --json -n 1 "${alone[@]}" -- "$query"
    expect 0 remote search --json -n 1 --rs "$rs" -- "$query"
    for log in local.log remote.log; do
        found=$(sections $log)
        # shellcheck disable=SC2053 # a pattern
        [[ $found == $wanted ]] || fail "$why: '$query' finds '$found' in $log, not '$wanted'"
    done
done 3<<'END'
marmalade|8601 Abstract/Lids|the title has the word, and IANA sections are omitted
protocol marmalade|8601 Abstract/Lids|the title has all words
toast|8602 Introduction/Browning Toast|there is no abstract
snailmail|8603 Abstract|other RFCs use the name, and acknowledgements and addresses are omitted
pickling|8604 Pickling*|a section is headed by exactly the query
Jam-Flavour|8605 The Jam-Flavour Header Field*|a section defines the name
marmalade lids|8601 Lids*|a topic within the RFC
scone raisins|8608 Raisins/Scone Grammar*|the title and a heading make up the query
scone cream|8608 Cream*|other RFCs cite the RFC for this topic
marmalade registry|8601 Marmalade Registry*|a topic in an IANA section
what is marmalade|8601 Abstract/Lids|a question for the subject
where is marmalade|8601 Marmalade Registry*|another question
"marmalade"|8601 Marmalade Registry*|a quotation
rfc 8601 marmalade|8601 Marmalade Registry*|a search within an RFC
use_spoon|8606 Sending*|an identifier
use_fork|8607 Holding a Fork|an identifier whose words occur only separately
4x4 jars|8606 Sending*|the query begins with a digit
END

page() { curl -fsS --noproxy '*' -o page "http://$at/$1"; }

# Citations in other libraries can make a peer ask about an RFC that the holder ranks very low.
page 'scores.json?q=brown'
has_not page '[8602,'
page 'search.json?q=brown&rfcs=8602'
[[ $(sections page) == '8602 Browning Toast' ]] || fail 'the holder does not search an unlisted RFC'

page 'search?q=marmalade'
has page 'a way to carry jars'
has_not page 'Marmalade Registry' '</mark> Registry'
start mcp mcp "${alone[@]}"
call mcp search '{"query":"marmalade"}' 'a way to carry jars'
has_not reply.log Registry
ended mcp 0
