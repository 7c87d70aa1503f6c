#!/usr/bin/env bash
# manual.sh DIR: copies the manual of a release into DIR, with the examples that it links to. All paths stay.
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "$0")/.."
tar -c --exclude=docs.go --exclude='*_test.go' --exclude=__pycache__ README.md CHANGELOG.md LICENSE.txt docs examples \
  sdk/{c,dotnet,python}/examples sdk/android/src/example sdk/java/src/test/java/example | tar -x -C "$out"
