#!/bin/bash
# ls among equal and among slow holders: see crowd_listed.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
steps crowd_listed.py
