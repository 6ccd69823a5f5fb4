#!/bin/bash
# ls, read, info and search among a thousand peers: see crowd_asked.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
steps crowd_asked.py
