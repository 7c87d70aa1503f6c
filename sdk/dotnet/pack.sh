#!/bin/sh
# pack.sh OUT [PLATFORM...]: the NuGet packages Muster.Client and Muster.Hosting in OUT, with the native libraries of
# the platforms (those of cmd/libmuster/platforms.txt; the default is this machine). It needs Mono and the .NET SDK.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
library=$here/../../cmd/libmuster
mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
"$here/build.sh" "$home/netstandard2.0"
"$here/build-net8.sh" "$home/net8.0" >&2
for platform in "${@:-linux/$(${GO:-go} env GOHOSTARCH)}"; do
  "$library/build.sh" "$home/$platform" "$platform"
  grep "^$platform " "$library/platforms.txt" | while read -r _ file _ runtime; do
    mkdir -p "$home/runtimes/$runtime/native"
    # .NET tries the name without a version.
    cp "$home/$platform/$file" "$home/runtimes/$runtime/native/$(echo "$file" | sed 's/\.1//')"
  done
done
cp -r "$here/README.md" "$here/src" "$here/hosting" "$home/"

# "dotnet pack" wants a project, also where a nuspec says everything.
mkdir "$home/project"
cp "$here/Directory.Build.props" "$home/project/"
echo '<Project Sdk="Microsoft.NET.Sdk" />' >"$home/project/Pack.csproj"
version=$(sed -n 's/.*<version>\(.*\)<.*/\1/p' "$here/Muster.Client.nuspec")
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1
for name in Muster.Client Muster.Hosting; do
  dotnet pack "$home/project" --output "$out" --disable-build-servers --verbosity quiet -warnaserror \
    -p:NuspecFile="$here/$name.nuspec" -p:NuspecBasePath="$home" -p:NuspecProperties="release=$version" >&2
  echo "$out/$name.$version.nupkg"
done
