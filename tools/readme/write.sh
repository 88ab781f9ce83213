#!/usr/bin/env bash
# Writes the READMEs of a package. start.md or start.ko.md replaces the first part that is marked as needing a checkout, and the other such parts are omitted.
# usage: write.sh DIRECTORY
set -euo pipefail
here=$(dirname "$0")
for suffix in md ko.md; do
  awk -v start="$here/start.$suffix" '
    $0 == "<!-- checkout -->" { skipping = 1; parts++; while ((getline line < start) > 0) print line }
    !skipping { print }
    $0 == "<!-- /checkout -->" { skipping = 0 }
    END { exit skipping || !parts }
  ' "$here/../../README.$suffix" | cat -s > "$1/README.$suffix" \
    || { echo "README.$suffix needs pairs of the lines <!-- checkout --> and <!-- /checkout -->" >&2; exit 1; }
done
