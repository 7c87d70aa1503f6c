#!/usr/bin/env bash
# The public Go packages, those that docs/develop/go.md names, against each release.
#
#   apidiff.sh                  fails when an identifier of a release is gone or changed
#   apidiff.sh write TREE INTO  writes what the packages of a source tree export
set -euo pipefail
apidiff=golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f
packages=". client client/spool client/deviceqr license"
here=$(cd "$(dirname "$0")" && pwd)

# file_of PACKAGE: the name of the file with its exports.
file_of() { echo "${1/#./muster}.api" | tr / -; }

if [ "${1-}" = write ]; then
  cd "$2"
  for package in $packages; do
    compgen -G "$package/*.go" >/dev/null || continue
    go run "$apidiff" -w "$3/$(file_of "$package")" "./$package"
  done
  exit
fi

cd "$here/../../.."
failed=
for surface in "$here"/testdata/[0-9]*/surface; do
  for package in $packages; do
    [ -f "$surface/$(file_of "$package")" ] || continue # that release did not have it
    changes=$(go run "$apidiff" -incompatible "$surface/$(file_of "$package")" "./$package")
    # license.Today moves on with each release, as its comment says.
    if gone=$(grep '^- ' <<<"$changes" | grep -v '^- Today: value changed' | grep -vxFf "$surface/accepted"); then
      echo "package $package breaks programs that were written for $(basename "$(dirname "$surface")"):"
      echo "$gone"
      failed=yes
    fi
  done
done
[ -z "$failed" ]
