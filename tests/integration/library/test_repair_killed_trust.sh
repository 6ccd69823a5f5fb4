#!/bin/bash
# `verify --repair --trust` is killed before each call that changes the disk.
TRUST=1 exec bash "$(dirname "$0")/test_repair_killed.sh"
