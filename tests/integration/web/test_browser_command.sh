#!/bin/bash
# Which program `open` starts, and with which words: paths with blanks, quotes, and what WSL has.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

mkdir 'Program Files' bin
for name in 'Program Files/web' "Program Files/it's" bin/{web,wslview,rundll32.exe}; do
    # shellcheck disable=SC2016
    printf '#!/bin/sh\nprintf "<%%s>" "${0##*/}" "$@" >words\n' >"$name"
    chmod +x "$name"
done
offering a 8609

starts() { # BROWSER WORDS
    : >words
    BROWSER=$1 PATH=$work/bin "$P2PDI" open --share a.rfcs --state "$work/a.state" >open.log 2>&1
    [[ $(<words) == "${2/@/http://$at/}" ]] || fail "BROWSER=$1 starts $(<words)"
}
while IFS='|' read -r value words; do starts "$value" "$words"; done <<'ROWS'
./Program Files/web|<web><@>
./Program Files/it's --new  tab |<it's><--new><tab><@>
none::"./Program Files/web" -P 'at work' ""|<web><-P><at work><><@>
./Program\ Files/web --app="%s":none|<web><--app=@>
web --dir="C:\My Data" a\:b|<web><--dir=C:\My Data><a:b><@>
web $HOME `id`; * it's \|<web><$HOME><`id`;><*><it's><\><@>
|<wslview><@>
ROWS
rm bin/wslview
starts '""' '<rundll32.exe><url.dll,FileProtocolHandler><@>'
