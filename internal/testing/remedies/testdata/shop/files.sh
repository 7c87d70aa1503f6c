#!/bin/bash
# files.sh DIR: writes all that these tests need on a machine without a network: packages, wheels, the page, and sources.
set -euo pipefail
out=$1
cp -r "$(dirname "$0")" "$out"
cd "$(dirname "$0")/../../../../.."
go build -buildvcs=false -o "$out/bin/" ./cmd/muster ./cmd/muster-vendor
for program in "$out"/bin/*; do
  deploy/packages/build.sh "$(<internal/build/VERSION)" "$(go env GOARCH)" "$program" "$out"
done
/usr/bin/python3 -m venv "$out/venv"
pip() { "$out/venv/bin/pip" --quiet --disable-pip-version-check "$@"; }
pip download --dest "$out/wheels" --requirement examples/stripe/requirements.txt
pip install --target "$out/libraries" --requirement examples/stripe/requirements.txt ./sdk/python pytest==9.2.0 aiosmtpd==1.4.6
rm -r "$out/venv" "$out"/*.rpm
cp -r --parents deploy/{Dockerfile,shop} examples/stripe "$out/"
cp "$(command -v docker-compose)" "$out/"
cat docs/{sell/selling-online,operate/backup,reference/containers}.md >"$out/manual.md"
