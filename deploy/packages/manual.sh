#!/usr/bin/env bash
# manual.sh DIR: the manual as the packages have it. The pages are directly in DIR, beside examples, prometheus and grafana.
set -euo pipefail
doc=$(realpath "$1")
cd "$(dirname "$0")"
all=$(mktemp -d)
trap 'rm -rf "$all"' EXIT
../manual.sh "$all"
cp -r "$all"/docs/* ../prometheus ../grafana "$doc/"
cp -r "$all"/{examples,sdk} "$doc/"
sed -i -E 's,\]\(\.\./(deploy/)?,](,g' "$doc"/*.md
sed -i -E 's,\]\(\.\./\.\./(deploy/)?,](../,g' "$doc"/*/*.md
../links.sh "$doc"
