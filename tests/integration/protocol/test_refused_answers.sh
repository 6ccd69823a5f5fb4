#!/bin/bash
# What a client refuses, the most that it accepts, and what it keeps to itself: see refused_answers.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
steps refused_answers.py
