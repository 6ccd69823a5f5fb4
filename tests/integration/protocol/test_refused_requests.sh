#!/bin/bash
# What a server and a peer refuse, and the most that they accept: see refused_requests.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
steps refused_requests.py
