#!/bin/bash
# What the page of an RFC says beside its text: its standing, the sections in force, updates, and cited RFCs.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
. "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$here/../helpers/lib_web.sh"

feeding() {
    printf '%s\n' "$1.  Feeding" '' '   A keeper scatters millet and barley on the floor at dawn, and fills' \
        '   the trough with fresh water.  Hungry squabs get crushed peas first.' ''
}
memo a.rfcs 10 'Pigeon Post' '' < <(feeding 2 && printf '%s\n' '3.  Stamps' '' '   Postage is paid in copper coins.')
memo a.rfcs 30 'Rings' '' < <(printf '%s\n' '2.  Sizes' '' '   A ring is small.  RFC 10 had none.')
memo a.rfcs 40 'Larger Rings' 'Updates: 30' < <(printf '%s\n' '2.  Change' '' '   This memo updates Section 2 of RFC 30.')
memo a.rfcs 50 'Old Lofts' '' < <(feeding 2)
memo a.rfcs 60 'New Lofts' 'Obsoletes: 50' < <(feeding 2 | sed 's/^2\./3./;1i 2.  Roofs\n\n   Slate keeps the rain out.\n')
memo b.rfcs 20 'Pigeon Post, Revised' 'Obsoletes: 10' < <(printf '%s\n' '2.  Routes' '' '   Birds fly home.' '' && feeding 3)
cat >a.rfcs/rfc-index.txt <<'END'
                             RFC INDEX
(CREATED ON: 08/21/2021.)

10 Pigeon Post. A. Bird. June 2001. (Format: TXT) (Obsoleted by RFC20)
     (Status: EXPERIMENTAL) (DOI: 10.17487/RFC10)

20 Pigeon Post, Revised. A. Bird. June 2001. (Format: TXT) (Obsoletes
     RFC10) (Status: INFORMATIONAL) (DOI: 10.17487/RFC20)

END
start_rs rs
start_peer b
offer b 1
start_peer a
offer a 5
page=http://$at/read

# The successor is here, so the indexer finds the section in force.
shows "$page/50" 'Replaced by: <a href="60#section-3" title="RFC 60: New Lofts'
has page 'automatic text comparison' 'class="standing"><a class="top" href="#main">RFC 50</a> <span class="tag obsolete">'
has_not page '50-compared'

# The successor is at another peer. The page does not wait for it, but has a link to one that does.
shows "$page/10" 'href="10-compared#section-2"'
has_not page 'href="20#section-3"'
shows "$page/10-compared" 'Replaced by: <a href="20#section-3"'
[[ $(<page) == *'id="section-3"'*'No replacement for this section was found'* ]] || fail 'a section that is gone is not told'

shows "$page/30" 'Mentioned in RFCs that update this one: <a href="40#section-2"'
has page 'there may be more' 'title="RFC 10: Pigeon Post · Experimental · Obsolete">RFC 10</a>' '<summary>BibTeX</summary><pre>@'
has_not page 'tag obsolete' 'replaced by'

# A peer without a library learns from the others that an RFC is obsolete.
start_peer empty
say empty register
shows "http://$at/read/50" 'href="50-compared#section-2"'
shows "http://$at/read/50-compared" 'Replaced by: <a href="60#section-3"'

# Nobody has the successor. The page must not say that the sections are gone.
cp -r a.rfcs alone.rfcs
start_rs other
start_peer alone
shows "http://$at/read/10-compared" 'one of the newer RFCs is not available'
has_not page 'No replacement for this section'
