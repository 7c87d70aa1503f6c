#!/bin/sh
# check-net8.sh: builds the assemblies for .NET 8, and tests them in real hosts against a real server.
set -eu
cd "$(dirname "$0")"
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
../../cmd/libmuster/build.sh "$home"
${GO:-go} build -o "$home/serve" ../testserver/serve
./build-net8.sh "$home" test/host
cd "$home"
MUSTER_TEST_SERVER="$home/serve" dotnet HostTest.dll
