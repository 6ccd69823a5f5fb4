# shellcheck shell=bash
# Builds the libraries here. Source it before lib.sh, which leaves the directory.
experiment=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# build_preload NAME...: makes ./preload.so of these files, and sets $preload to a value for LD_PRELOAD.
build_preload() {
    local sources=("${@/#/$experiment/}")
    cc -D_GNU_SOURCE -shared -fPIC -pthread -o preload.so "${sources[@]}"
    # shellcheck disable=SC2034 # for who sources this
    preload="$PWD/preload.so ${LD_PRELOAD-}"
}
