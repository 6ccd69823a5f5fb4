#!/bin/bash
# The script of `make smoke` passes.
exec sh "$(dirname "$0")/smoke" "$P2PDI"
