#!/usr/bin/env bash
# check-packages.sh DIST VERSION: holds the packages for npm, PyPI and NuGet against their registries' own tools.
# It needs no account and uploads nothing. REGISTRIES chooses some of "npm pypi nuget", and PLATFORMS names those that
# the packages have to serve; the default is all.
set -euo pipefail
dist=$(realpath "$1") version=$2
cd "$(dirname "$0")"
table=../cmd/libmuster/platforms.txt
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT

fail() {
  echo "check-packages.sh: $*" >&2
  exit 1
}
need() { [ -f "$1" ] || fail "$1 is missing: run \"make release\" on a machine with the tools of all SDKs"; }
holds() { grep -qx -- "$2" "$home/files" || fail "$(basename "$1") lacks $2"; }

# column N: that column of the table, for each platform.
column() {
  awk -v n="$1" -v chosen=" ${PLATFORMS-} " \
    '!/^#/ && (chosen == "  " || index(chosen, " " $1 " ")) { print $n }' "$table"
}

check_npm() {
  local package=$dist/muster-client-$version.tgz
  need "$package"
  tar -tzf "$package" >"$home/files"
  for file in README.md LICENSE src/client.ts dist/client.js.map; do holds "$package" "package/$file"; done
  npm publish --dry-run --offline --tag latest --loglevel error "$package"
  npx --yes publint@0.3.25 run --strict "$package"
  npx --yes @arethetypeswrong/cli@0.18.5 --profile esm-only "$package" >"$home/types" || fail "$(cat "$home/types")"
}

check_pypi() {
  local name=$dist/muster_client-${version/%-dev/.dev0} # as PEP 440 writes it
  local files=("$name.tar.gz")
  for tag in $(column 3); do files+=("$name-py3-none-$tag.whl"); done
  for file in "${files[@]}"; do need "$file"; done
  "${PYTHON:-python3}" -m venv "$home/venv"
  "$home/venv/bin/pip" install --quiet twine==7.0.0
  "$home/venv/bin/twine" check --strict "${files[@]}"
}

# extensions_package puts a stand-in for Microsoft.Extensions.Hosting into the feed, so that no download is needed.
# ASP.NET Core has the same assemblies.
extensions_package() {
  local shared
  shared=$(dotnet --list-runtimes | sed -n 's/^Microsoft.AspNetCore.App \(8[^ ]*\) \[\(.*\)\]$/\2\/\1/p' | tail -n 1)
  mkdir -p "$home/extensions/lib/net8.0"
  cp "$shared"/Microsoft.Extensions.*.dll "$home/extensions/lib/net8.0/"
  cat >"$home/extensions/Microsoft.Extensions.Hosting.nuspec" <<XML
<package><metadata>
  <id>Microsoft.Extensions.Hosting</id><version>8.0.0</version><authors>test</authors><description>test</description>
</metadata></package>
XML
  (cd "$home/extensions" && zip -qr "$home/feed/Microsoft.Extensions.Hosting.8.0.0.nupkg" .)
}

# The packages go to a feed in a folder, and a new program is built and run with them.
check_nuget() {
  local package=$dist/Muster.Client.$version.nupkg
  need "$package"
  need "$dist/Muster.Hosting.$version.nupkg"
  unzip -Z1 "$package" >"$home/files"
  for runtime in $(column 4); do holds "$package" "runtimes/$runtime/native/.*muster.*"; done
  mkdir "$home/feed" "$home/app"
  export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1
  dotnet nuget push "$dist/Muster.*.$version.nupkg" --source "$home/feed"
  extensions_package
  cat >"$home/app/App.csproj" <<XML
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net8.0</TargetFramework>
    <UseAppHost>false</UseAppHost>
    <NuGetAudit>false</NuGetAudit>
  </PropertyGroup>
  <ItemGroup><PackageReference Include="Muster.Hosting" Version="$version" /></ItemGroup>
</Project>
XML
  cat >"$home/app/App.cs" <<'CS'
using Microsoft.Extensions.DependencyInjection;
new ServiceCollection().AddMuster("", "Reader");
System.Console.Write(Muster.Client.LibraryVersion);
CS
  NUGET_PACKAGES=$home/packages dotnet build "$home/app" --source "$home/feed" --output "$home/built" \
    --disable-build-servers --verbosity quiet -warnaserror
  [ "$(dotnet "$home/built/App.dll")" = "$version" ] || fail "the library in $package is not of version $version"
  ! grep -q AspNetCore "$home/built/App.runtimeconfig.json" || fail "a program with Muster.Hosting needs ASP.NET Core"
}

for registry in ${REGISTRIES:-npm pypi nuget}; do
  case $registry in
    npm | pypi | nuget) "check_$registry" ;;
    maven) ;; # java/publish.sh checks its own
    *) fail "REGISTRIES names $registry, which is none of: npm pypi nuget maven" ;;
  esac
done
