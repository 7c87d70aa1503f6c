#!/bin/sh
# check-net8.sh: builds the assemblies for .NET 8, and tests them in real hosts against a real server.
# DOTNET10 names the program dotnet of an installation that has only .NET 10.
set -eu
cd "$(dirname "$0")"
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
../../cmd/libmuster/build.sh "$home"
${GO:-go} build -o "$home/serve" ../testserver/serve
./build-net8.sh "$home" test/host
./build-net8.sh "$home" test/driver
${GO:-go} build -o "$home/conformance" ../conformance
cd "$home"
MUSTER_TEST_SERVER="$home/serve" dotnet HostTest.dll
# The conformance suite runs on Mono, and each runtime ends in its own way.
[ -n "${DOTNET10-}" ] || { echo "skipped: the ends of a program on .NET 10: it needs DOTNET10"; test "${SDKS-}" != required; }
for dotnet in dotnet ${DOTNET10:+"$DOTNET10"}; do
  for case in 'usage is sent at' 'handles the signals'; do
    ./conformance --driver "'$dotnet' '$home/Driver.dll'" --case "$case"
  done
done
