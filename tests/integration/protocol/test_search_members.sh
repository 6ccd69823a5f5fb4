#!/bin/bash
# The JSON that peers send each other has the members that the protocol names: see search_members.py.
# shellcheck source=tests/integration/helpers/refusals.sh
source "$(dirname "$0")/../helpers/refusals.sh"
steps search_members.py
