#!/bin/bash
# A link highlights the element that contains its target, so no element contains two figures.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_web.sh
. "$(dirname "$0")/../helpers/lib_web.sh"

memo a.rfcs 10 'Rings' '' <<'END'
2.  Drawings

      +-------+
      | small |
      +-------+
                  Figure 1: For Squabs

      /-------\
      | large |
      \-------/
                  Figure 2: For Adults
END
start_rs rs
start_peer a --search=no
offer a 1
shows "http://$at/read/10" 'id="figure-2"'
[[ $(<page) == *'id="figure-1"'*small*'For Squabs</pre>'*'id="figure-2"'*large*'For Adults</pre>'* ]] ||
    fail 'the figures share an element'
