#!/usr/bin/env bash
# pack.sh VERSION OUT [PLATFORM...]: the packages of the SDKs, in OUT, with the native library for these platforms, or all.
# pack.sh --check [PLATFORM...]: says what would be skipped for lack of tools. SDKS=required makes that a failure.
set -euo pipefail
if [ "$1" = --check ]; then
  asked=("${@:2}") out=''
else
  export VERSION=$1
  asked=("${@:3}") out=$(realpath "$2")
fi
cd "$(dirname "$0")"
python=${PYTHON:-python3} sources=$(cat ../internal/build/VERSION)
[ ${#asked[@]} -gt 0 ] || mapfile -t asked < <(awk '!/^#/ { print $1 }' ../cmd/libmuster/platforms.txt)
if [ -n "$out" ] && [ "$VERSION" != "$sources" ]; then
  echo "the sources are $sources, not $VERSION; \"make version RELEASE=$VERSION\" changes that" >&2
  exit 1
fi

# What the library of a platform needs: programs, and their Debian packages. Those for musl and macOS are built by zig.
declare -A tools=(
  [linux/amd64]='x86_64-linux-gnu-gcc: gcc-x86-64-linux-gnu'
  [linux/arm64]='aarch64-linux-gnu-gcc: gcc-aarch64-linux-gnu libc6-dev-arm64-cross'
  [musl/amd64]='x86_64-linux-gnu-ld musl-gcc: musl-tools'
  [musl/arm64]='aarch64-linux-gnu-ld qemu-aarch64: binutils-aarch64-linux-gnu qemu-user'
  [darwin/amd64]='gcc: gcc'
  [darwin/arm64]='gcc: gcc'
  [windows/amd64]='x86_64-w64-mingw32-gcc zip: gcc-mingw-w64-x86-64 zip'
)
tools[linux/$("${GO:-go}" env GOHOSTARCH)]='gcc: gcc'
# CI does not build the libraries of zig, so they are tested here.
declare -A tests=(
  [musl/amd64]='^TestPlatformMusl$'
  [musl/arm64]='^TestPlatformMuslOnARM$'
  [darwin/amd64]='^TestPlatformMacOS$/darwin/amd64'
  [darwin/arm64]='^TestPlatformMacOS$/darwin/arm64'
)

have() { [ "$(command -v "$@" | wc -l)" = $# ]; }
have_node() { have node npm && node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)'; }
have_python() { "$python" -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 9))' 2>/dev/null; }
have_dotnet() { have mcs nunit-console pkg-config dotnet && [[ $(dotnet --list-runtimes) = *'AspNetCore.App 8.'* ]]; }

skipped=''
skip() {
  echo "skipped: $1" >&2
  skipped=yes
}

# plan finds the parts that this machine can pack, and the platforms of their library.
parts=(go) platforms=()
plan() {
  for platform in "${asked[@]}"; do
    local needs=${tools[$platform]-}
    # shellcheck disable=SC2086 # one argument for each program
    if [ -z "$needs" ]; then
      echo "the library for C, C++, Python and C# does not exist for $platform" >&2
    elif ! have ${needs%:*} || { [ -n "${tests[$platform]-}" ] && ! have_python; }; then
      skip "the library for $platform: it needs the Debian packages${needs#*:}${tests[$platform]:+ python3-venv}"
    else
      platforms+=("$platform")
    fi
  done
  have_node && parts+=(typescript) || skip "the package for TypeScript: it needs Node 20 or newer with npm"
  have javac javadoc jar mvn unzip && parts+=(java) ||
    skip "the packages for Java and Android: they need the Debian packages default-jdk-headless maven unzip"
  [ ${#platforms[@]} -gt 0 ] || return 0
  parts+=(library)
  have_python && parts+=(python) || skip "the packages for Python: they need the Debian package python3-venv"
  have_dotnet && parts+=(dotnet) || skip "the packages for C#: they need the .NET SDK 8 with ASP.NET Core, \
and the Debian packages mono-devel nunit-console pkg-config"
}

# pip_install PACKAGE: into an environment in $home.
pip_install() {
  [ -d "$home/venv" ] || "$python" -m venv "$home/venv"
  "$home/venv/bin/pip" install --quiet "$1"
}

pack_go() { go/pack.sh "$VERSION" "$out"; }

pack_typescript() { (cd typescript && npm ci --silent --prefer-offline && npm pack --silent --pack-destination "$out" >/dev/null); }

pack_java() {
  java/pack.sh "$VERSION" "$out"
  android/pack.sh "$VERSION" "$out"
}

pack_library() {
  for platform in "${platforms[@]}"; do
    if [ -n "${tests[$platform]-}" ]; then
      [ -n "${ZIG-}" ] || pip_install ziglang==0.17.1
      export ZIG=${ZIG:-$home/venv/bin/python-zig}
      "${GO:-go}" test -count=1 -timeout 60m -tags platforms -run "${tests[$platform]}" ../cmd/libmuster
    fi
    local name=$out/libmuster-$VERSION-${platform/\//-}
    c/install.sh "$name" "$platform"
    ../deploy/archive.sh "$name"
    rm -r "$name"
  done
}

pack_python() {
  pip_install hatchling==1.33.0
  (cd python && "$home/venv/bin/hatchling" build --target sdist --directory "$out" >/dev/null)
  for platform in "${platforms[@]}"; do
    (cd python && PLATFORM=$platform "$home/venv/bin/hatchling" build --target wheel --directory "$out" >/dev/null)
  done
}

pack_dotnet() { dotnet/pack.sh "$out" "${platforms[@]}" >/dev/null; }

plan
[ -z "$skipped" ] || [ "${SDKS-}" != required ] || exit 1
[ -n "$out" ] || exit 0
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
export LIBMUSTER_BUILDS=${LIBMUSTER_BUILDS:-$home}
for part in "${parts[@]}"; do "pack_$part"; done
