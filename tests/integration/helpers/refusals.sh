# shellcheck shell=bash
# Sourced in place of lib.sh by scripts whose steps use stand_ins.py. All of 10.8.0.0/16 is this machine, so a step can
# ask from many addresses.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/integration/helpers/cable.sh
source "$here/cable.sh"
ip addr add 10.8.0.1/16 dev lo

# steps FILE: runs that Python program.
steps() { python3 "$here/$1" "$patience"; }
