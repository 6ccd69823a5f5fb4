#!/bin/bash
# An address that asks too often gets 429, and others do not: see address_limits.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
steps address_limits.py
