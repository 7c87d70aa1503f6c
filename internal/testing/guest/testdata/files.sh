#!/usr/bin/env bash
# files.sh FILE: writes a tar file with all that the guest needs: released.deb, today.deb, the activation server
# with its unit, the manual, procedures.sh, and the tests of the page "Sell online".
set -euo pipefail
archive=$(realpath "$1")
cd "$(dirname "$0")/../../../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# package SOURCES NAME: builds NAME.deb with the scripts of these sources.
package() {
  go build -C "$1" -o "$work/muster" ./cmd/muster
  "$1/deploy/packages/build.sh" "$(<"$1/internal/build/VERSION")" amd64 "$work/muster" "$work"
  mv "$work"/muster_*.deb "$work/$2.deb"
}

released=$(awk 'END { print $2 }' internal/testing/released/testdata/releases.txt)
git archive --prefix=released/ "$released" | tar -x -C "$work"
package "$work/released" released
package . today
go build -o "$work/" ./cmd/muster-vendor
internal/testing/remedies/testdata/shop/files.sh "$work/shop"
tar -cf "$archive" docs/{operate,sell} deploy/muster-vendor.service -C internal/testing/guest/testdata procedures.sh steps.sh \
  -C "$work" released.deb today.deb muster-vendor shop
