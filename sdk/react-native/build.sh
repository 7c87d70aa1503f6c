#!/bin/sh
# build.sh OUT NAME...: the host in OUT, and for each NAME the bundle of app/NAME.js.
# It ends with 3 where a tool is missing.
set -eu
mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")"
node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)' 2>/dev/null && command -v jsc >/dev/null ||
  { echo "React Native: it needs Node 20 with npm, and the Debian package libjavascriptcoregtk-4.0-bin" >&2; exit 3; }
for package in ../typescript .; do
  [ "$package/node_modules/.package-lock.json" -nt "$package/package-lock.json" ] ||
    (cd "$package" && npm ci --silent --prefer-offline --ignore-scripts)
done
(cd ../typescript && npx tsc)
${GO:-go} build -o "$out/host" ./host
for name; do node bundle.mjs "app/$name.js" "$out/$name.js"; done
