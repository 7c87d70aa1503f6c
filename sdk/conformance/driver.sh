#!/bin/sh
set -eu
cd "$(dirname "$0")/../.."
driver=$1/driver$(${GO:-go} env GOEXE)
${GO:-go} build -o "$driver" ./sdk/conformance/driver
echo "'$driver'"
