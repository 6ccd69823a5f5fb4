#!/bin/bash
# search marks a section that an update names only in a heading. diff leaves out the table of contents.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# write NUMBER HEAD-LINE BODY
write() {
    printf 'Network Working Group\nRequest for Comments: %s\n%s\n\n                 Candles\n\n%b' "$@" >"rfcs/rfc$1.txt"
}
mkdir rfcs
write 8601 'Category: Standards Track' 'Table of Contents\n\n   1.  Wax\n   2.  Flames\n   Thanks\n
1.  Wax\n\n   It is yellow.\n\n2.  Flames\n\n   A flame MUST flicker.\n'
write 8602 'Updates: 8601' 'Table of Contents\n\n   1.  Updates to RFC 8601\n   Addresses\n
1.  Updates to RFC 8601\n\n   There is one.\n\n1.1.  Update to Section 2\n\n   It MUST be still.\n'

expect 0 changed search flame flicker
has changed.log '8602#1'
expect 0 unchanged search yellow wax
has_not unchanged.log '8602#1'
expect 0 diff diff 8601 8602
has diff.log '8601#2'
has_not diff.log Contents
