#!/bin/bash
# Peers and the RS answer over HTTP as RFC 9110 and 9112 say.
http=$(dirname "$(realpath "$0")")/../helpers/http.py
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

document b.rfcs 8609
document b.rfcs 8610
touch -d 2100-01-01 b.rfcs/rfc8610.txt # no answer names a time that is to come
printf '%%PDF-1.7\n%%%%EOF\n' >b.rfcs/rfc8609.pdf
printf '(CREATED ON: 01/02/2020.)\n\n8609 Fish. A. Pike. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n' >b.rfcs/rfc-index.txt
echo '[{"errata_id": "1", "doc-id": "RFC8609", "update_date": "2020-01-02"}]' >b.rfcs/errata.json
start_rs rs
start_peer b
offer b 2
# Every route but /metrics, whose counters change with each request.
python3 "$http" "$at"/rfc/{8609.txt,8609.pdf,8610.txt,rfc-index.txt,errata.json,} \
    "$at"/{,list,index.json,index.tsv,holdings.json,cards.json,robots.txt,opensearch.xml,style.css,icon.svg} \
    "$at"/read/8609{,.txt,-compared,-diff} "$at"/{info,notes}/8609.json "$at"/{search,search.json,scores.json}'?q=fish' \
    "$rs"/{,peers.json,peers.tsv,style.css}
