#!/bin/bash
# For the tests of `p2pdi update` by HTTPS; source it first. It plays the RFC Editor (rfc_site.py), with the real rsync and
# curl, in namespaces of its own: nothing can leave the machine. To try another curl, put it first in PATH.
if [[ -z ${OWN_NETWORK-} ]]; then
    for tool in rsync curl openssl python3 nft; do
        command -v $tool >/dev/null || { echo "$tool is missing" && exit 77; }
    done
    unshare -rnm ip link set lo up 2>/dev/null || { echo "there are no namespaces" && exit 77; }
    OWN_NETWORK=1 exec unshare -rnm "$0"
fi
server=$(realpath "$(dirname "${BASH_SOURCE[0]}")/rfc_site.py")
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ip link set lo up
echo '127.0.0.1 localhost rsync.rfc-editor.org www.rfc-editor.org mirror.example' >hosts
echo 'hosts: files' >nsswitch.conf
mount --bind hosts /etc/hosts
[[ ! -e /etc/nsswitch.conf ]] || mount --bind nsswitch.conf /etc/nsswitch.conf
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -days 2 -subj /CN=site \
    -addext subjectAltName=DNS:www.rfc-editor.org,DNS:mirror.example,DNS:behind.example 2>/dev/null
export CURL_CA_BUNDLE=$work/cert.pem

# index DATE: RFC 8600 has no text.
index() {
    printf '(CREATED ON: %s.)\n\n8599 Not Issued.\n\n8600 On Paper. A. Author. May 2019. (Format: PDF) (Status: UNKNOWN)\n\n' "$1"
    printf '%s A Title. A. Author. May 2019. (Format: HTML,\n     TXT) (Status: UNKNOWN)\n\n' {8601..8630}
}
errata() { echo "[{\"errata_id\":\"1\",\"doc-id\":\"RFC8601\",\"update_date\":\"$1 10:00:00\"}]"; }
for n in {8601..8630}; do document site/rfc "$n" 20; done
mkdir -p site/api/v1
index 01/02/2020 >site/rfc-index.txt
errata 2020-01-02 >site/api/v1/errata.json
python3 -I "$server" 2>site.err & # -I: http.py beside it would hide the module
pid[site]=$!
says requests.log listening

# update CODE LIBRARY [OPTION...]
update() { : >requests.log && expect "$1" update update --share "${@:2}"; }
is_whole() { diff -r -x .p2pdi -x '*.how' -x rfc-index.txt -x errata.json site/rfc "$1" && cmp site/api/v1/errata.json "$1/errata.json"; }
texts_asked() { grep -o 'rfc[0-9]*\.txt' requests.log | sort | xargs; }
# shellcheck disable=SC2034 # for the tests
mirror=(--from https://mirror.example/)
