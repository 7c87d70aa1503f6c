#!/bin/sh
# driver.sh OUT: builds the TypeScript SDK for React Native, and says how to start its driver for sdk/conformance.
# It runs in JavaScriptCore; ENGINE=hermes chooses Hermes, which is slower.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
"$here/build.sh" "$1" driver
engine=jsc
[ "${ENGINE-}" != hermes ] || engine=$here/node_modules/hermes-engine-cli/linux64-bin/hermes
echo "$1/host $engine $1/driver.js"
