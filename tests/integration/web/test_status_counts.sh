#!/bin/bash
# The front page counts the RFCs of each status only if it knows the status of every RFC that it lists.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"

two_libraries
answers 200 "http://$a/"
has page 'Search 4 RFCs' 'status=Informational">Informational</a>'
answers 200 "http://$a/list?status=Informational"
has page '1 to 4 of 4 RFCs'

# A title is matched whether it comes from a local card or from another peer's index.
answers 200 "http://$a/list?title=pigeon"
has page 'read/10"' 'read/20"' '1 to 2 of 2 RFCs'
answers 200 "http://$a/list?title=seeds"
has page 'read/40"' '1 to 1 of 1 RFC'

{
    printf '%s\n\n' '(CREATED ON: 01/02/2020.)'
    printf '00%s Pigeons. A. Bird. June 2001. (Format: TXT) (Status: INFORMATIONAL) (DOI: x)\n\n' 10 20 30 40
} >index
mv index a.rfcs/rfc-index.txt
shows "http://$a/" 'Informational <span class="number">4</span>'
