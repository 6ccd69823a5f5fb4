#!/bin/bash
# The script of `make smoke` passes.
exec sh "$(dirname "$0")/../helpers/smoke" "$P2PDI"
