#!/usr/bin/env bash
# release.sh VERSION [PLATFORM...]: archives, packages, SDKs, SBOMs and checksums, in dist/. "make release" runs it.
# The default is all platforms of cmd/libmuster/platforms.txt. Version, platforms and tools are checked first.
# A part that lacks its tools is skipped, with a message; SDKS=required makes that a failure.
set -euo pipefail
cd "$(dirname "$0")/.."
version=$1 platforms=("${@:2}") go=${GO:-go}
[ $# -gt 1 ] || mapfile -t platforms < <(awk '!/^#/ { print $1 }' cmd/libmuster/platforms.txt)
cyclonedx=github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.9.0
# The programs are static, so those for Linux serve musl too.
mapfile -t systems < <(printf '%s\n' "${platforms[@]/#musl/linux}" | awk '!seen[$0]++')

fail() {
  echo "no release was made: $*" >&2
  exit 1
}

need() { command -v "$1" >/dev/null || fail "the program $1 is missing; install it"; }

check() {
  local known
  for tool in "$go" git tar gzip sha256sum; do need "$tool"; done
  [[ $(tar --version) = *GNU* ]] || fail "it needs the tools of GNU; make it on Linux"
  git cat-file -e HEAD || fail "it takes its date and commit from git; make it in a clone"
  deploy/version.sh check "$version"
  known=$("$go" tool dist list)
  for system in "${systems[@]}"; do
    grep -qxF "$system" <<<"$known" || fail "$system is no platform; give a list such as PLATFORMS='linux/amd64 windows/amd64'"
  done
  if [[ ${systems[*]} = *windows/* ]]; then
    need zip
    [ "${SDKS-}" != required ] || need makensis
    command -v makensis >/dev/null || echo "skipped: the installer for Windows: it needs the Debian package nsis" >&2
  fi
  sdk/pack.sh --check "${platforms[@]}" || fail "SDKS=required asks for all SDKs; install the missing tools"
}

# programs SYSTEM: their archive and packages. The SBOMs describe the programs of the first system.
programs() {
  local folder=$out/muster-$version-${1/\//-} number=$version
  [[ $version != *-dev ]] || number='' # then the programs add their commit
  echo "the programs for $1"
  mkdir "$folder"
  deploy/papers.sh "$folder" "$1"
  GOOS=${1%/*} GOARCH=${1#*/} "${MAKE:-make}" --silent --no-print-directory build BIN="$folder" VERSION="$number"
  deploy/pack.sh "$version" "$1" "$folder"
  if [ "$1" = "${systems[0]}" ]; then
    for program in "$folder"/muster*; do
      "$go" run $cyclonedx bin -json -noserial -version "$version" \
        -output "$out/$(basename "$program" .exe)-$version.cdx.json" "$program"
    done
  fi
  rm -r "$folder"
}

check
# The last release stays until this one is complete.
out=$PWD/dist.partial
trap 'rm -rf "$out"' EXIT
rm -rf "$out"
mkdir "$out"
for system in "${systems[@]}"; do programs "$system"; done
echo "the SDKs"
sdk/pack.sh "$version" "$out" "${platforms[@]}"
(cd "$out" && sums=$(sha256sum -- *) && echo "$sums" >SHA256SUMS)
rm -rf dist
mv "$out" dist
echo "muster $version is in dist/"
[[ $version = *-dev ]] || test -d "internal/testing/released/testdata/$version" ||
  echo 'Next: run "make keep" and commit what it adds, so that later versions are tested against this one.'
