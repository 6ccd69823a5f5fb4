#!/bin/bash
# Each path of the checkout that the manual names can be typed as it stands, from the top of the checkout.
# A word in backquotes counts as such a path if it begins with one of our folders, or ends like a source file.
set -euo pipefail
cd "$(dirname "$0")/../.."

# The folders of a user's own project, in the examples for `p2pdi check`.
examples=' tests/data '
count=0 missing=0

# shellcheck disable=SC2016 # backquotes of Markdown
while IFS=: read -r page line quoted; do
    read -ra words <<<"${quoted//[\`\']/}"
    for word in "${words[@]}"; do
        [[ $word =~ ^(src|include|tests|contrib|docs|\.ci)/|.\.(c|h|css|py|sh)$ ]] || continue
        [[ $word != *'<'* && $examples != *" $word "* ]] || continue # <name> stands for any name
        count=$((count + 1))
        if ! compgen -G "$word" >/dev/null; then
            echo "FAILED: $page:$line: there is no $word"
            missing=$((missing + 1))
        fi
    done
done < <(grep -no '`[^`]*`' README.md CONTRIBUTING.md CHANGELOG.md docs/*.md)

echo "$missing of $count paths are missing"
((count > 0 && missing == 0))
