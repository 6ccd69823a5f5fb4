#!/bin/bash
# What a server and a peer refuse, and the most that they accept: see refused_requests.py.
# shellcheck source=tests/integration/refusals.sh
source "$(dirname "$0")/refusals.sh"
steps refused_requests.py
