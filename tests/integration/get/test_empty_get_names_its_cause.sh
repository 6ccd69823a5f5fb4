#!/bin/bash
# A get that brings nothing names only its real cause.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

start_rs rs
asked=(--rs "$rs" --listen 127.0.0.1:0 --share a.rfcs --state "$work/a.state")
start_peer empty
offer empty 0
empty=$at
expect 0 all get all "${asked[@]}"
has_not all.err PDF
echo '%PDF-1.4' >empty.rfcs/rfc8608.pdf
names_pdf() { expect 0 all get all "${asked[@]}" && grep -q PDF all.err; }
eventually names_pdf

document holder.rfcs 8601
start_peer holder
offer holder 1
while read -r status what from cause; do
    expect "$status" from peer "${asked[@]}" -c "rfcquery; get $what from $from"
    cat from.log >>from.err
    has from.err "$cause"
    has_not from.err "$at" 'no reachable peer' 'already has every signed file' 'already has all' 'already has everything'
done <<END
1 8601 127.0.0.1:20009 refused
1 8601 127.0.0.1:1 unreachable
4 8601 $empty the specified peer does not have the requested RFCs
4 8600-8602 $empty the specified peer does not have the requested RFCs
0 all $empty already has every RFC that the specified peer offers
END
