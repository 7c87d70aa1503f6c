#!/usr/bin/env bash
# pack.sh VERSION OUT [PLATFORM...]: the packages of the SDKs, in OUT. A package has the native library for all
# platforms, by default those of a release, or is not made.
# What is skipped is said; SDKS=required makes it a failure.
set -euo pipefail
export VERSION=$1
out=$(realpath "$2")
cd "$(dirname "$0")"
platforms=("${@:3}")
[ $# -gt 2 ] || mapfile -t platforms < <(awk '!/^#/ { print $1 }' ../cmd/libmuster/platforms.txt)

other=$(grep -LF "$VERSION" python/pyproject.toml java/pom.xml android/src/main/published.pom \
  java/src/main/java/muster/client/Client.java dotnet/Muster.Client.nuspec typescript/package.json || true)
if [ -n "$other" ]; then
  echo "the release is $VERSION, but these files in sdk/ name another version; correct them:" $other >&2
  exit 1
fi

have() { [ "$(command -v "$@" | wc -l)" = $# ]; }
skip() {
  echo "skipped: $1" >&2
  [ "${SDKS-}" != required ] || exit 1
}

go/pack.sh "$VERSION" "$out"

if have node npm; then
  (cd typescript && npm ci --silent --prefer-offline && npm pack --silent --pack-destination "$out")
else
  skip "the package for TypeScript: it needs Node 20 or newer with npm"
fi

if have javac mvn unzip; then
  java/pack.sh "$VERSION" "$out"
  [ $# -gt 2 ] || android/pack.sh "$VERSION" "$out" # it is for none of the platforms that can be named
else
  skip "the packages for Java and Android: they need the Debian packages default-jdk-headless maven unzip"
fi

declare -A tools=(
  [linux/amd64]=x86_64-linux-gnu-gcc [linux/arm64]=aarch64-linux-gnu-gcc [windows/amd64]=x86_64-w64-mingw32-gcc
  [musl/amd64]=musl-gcc [musl/arm64]=qemu-aarch64 [darwin/amd64]=gcc [darwin/arm64]=gcc
)
needed=()
for platform in "${platforms[@]}"; do needed+=("${tools[$platform]}"); done
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
if ! have "${needed[@]}" || ! "${PYTHON:-python3}" -m venv "$home" >/dev/null; then
  skip "the packages for C, C++, Python and C#: they need the Debian packages gcc gcc-aarch64-linux-gnu \
libc6-dev-arm64-cross gcc-mingw-w64-x86-64 musl-tools qemu-user python3-venv"
  exit
fi
export LIBMUSTER_BUILDS=${LIBMUSTER_BUILDS:-$home}
if [[ "${platforms[*]}" =~ musl|darwin ]]; then # CI does not build these, so they are tested here
  [ -n "${ZIG-}" ] || "$home/bin/pip" install --quiet ziglang==0.17.1
  export ZIG=${ZIG:-$home/bin/python-zig}
  "${GO:-go}" test -count=1 -timeout 60m -tags platforms -run '^TestPlatform' ../cmd/libmuster
fi
for platform in "${platforms[@]}"; do
  name=$out/libmuster-$VERSION-${platform/\//-}
  c/install.sh "$name" "$platform"
  ../deploy/archive.sh "$name"
  rm -r "$name"
done

"$home/bin/pip" install --quiet hatchling==1.33.0
(cd python && "$home/bin/hatchling" build --target sdist --directory "$out")
for platform in "${platforms[@]}"; do
  (cd python && PLATFORM=$platform "$home/bin/hatchling" build --target wheel --directory "$out")
done

if have mcs nunit-console pkg-config dotnet; then
  dotnet/pack.sh "$out" "${platforms[@]}"
else
  skip "the packages for C#: they need the .NET SDK 8, and the Debian packages mono-devel nunit-console pkg-config"
fi
