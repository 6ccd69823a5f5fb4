#!/bin/bash
# The program answers as the dialogues of docs/PROTOCOL.md and more.md say.
set -euo pipefail

top=$(cd "$(dirname "$0")/../.." && pwd)
python3 "$top/tests/dialogue/play.py" "$top/docs/PROTOCOL.md"
python3 "$top/tests/dialogue/play.py" "$top/tests/dialogue/more.md"
