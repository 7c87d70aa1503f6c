#!/bin/sh
# build-net8.sh OUT [PROJECT]: Muster.Client.dll and Muster.Hosting.dll for .NET 8 in OUT, with the .NET SDK.
set -eu
mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")"
between=$(mktemp -d)
trap 'rm -rf "$between"' EXIT
unset VERSION # MSBuild would read it
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=1
export DOTNET_GENERATE_ASPNET_CERTIFICATE=false DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1
dotnet build "${2:-hosting}" --configuration Release --artifacts-path "$between" --output "$out" \
  --disable-build-servers --verbosity quiet
