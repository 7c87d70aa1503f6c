#!/usr/bin/env bash
# pack.sh VERSION OUT [PLATFORM...]: the packages of the SDKs, in OUT. A package has the native library for all
# platforms, by default those of a release, or is not made.
# What is skipped is said; SDKS=required makes it a failure.
set -euo pipefail
export VERSION=$1
out=$(realpath "$2")
cd "$(dirname "$0")"
platforms=("${@:3}")
[ $# -gt 2 ] || platforms=(linux/amd64 linux/arm64 windows/amd64)

other=$(grep -LF "$VERSION" python/pyproject.toml java/pom.xml dotnet/Muster.Client.nuspec typescript/package.json || true)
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

declare -A compilers=(
  [linux/amd64]=x86_64-linux-gnu-gcc [linux/arm64]=aarch64-linux-gnu-gcc [windows/amd64]=x86_64-w64-mingw32-gcc
)
needed=()
for platform in "${platforms[@]}"; do needed+=("${compilers[$platform]}"); done
if ! have "${needed[@]}"; then
  skip "the packages for C, C++, Python, Java and C#: they need the Debian packages gcc gcc-aarch64-linux-gnu libc6-dev-arm64-cross gcc-mingw-w64-x86-64"
  exit
fi
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
export LIBMUSTER_BUILDS=${LIBMUSTER_BUILDS:-$home}
for platform in "${platforms[@]}"; do
  name=$out/libmuster-$VERSION-${platform/\//-}
  c/install.sh "$name" "$platform"
  ../deploy/archive.sh "$name"
  rm -r "$name"
done

if "${PYTHON:-python3}" -m venv "$home" >/dev/null; then
  for platform in "${platforms[@]}"; do
    PLATFORM=$platform "$home/bin/pip" wheel --quiet --no-deps --wheel-dir "$out" ./python
  done
else
  skip "the wheels for Python: they need the Debian package python3-venv"
fi

if have javac mvn; then
  java/natives.sh "${platforms[@]}"
  # JNA lies beside the jar, for applications that are built without Maven.
  mvn -q -B -f java/pom.xml package -Dmaven.test.skip dependency:copy-dependencies \
    -DincludeScope=runtime -DoutputDirectory="$out"
  cp "java/target/muster-client-$VERSION.jar" "$out/"
else
  skip "the jar for Java: it needs the Debian packages default-jdk-headless maven"
fi

if have mcs nunit-console pkg-config zip; then
  dotnet/pack.sh "$out" "${platforms[@]}"
else
  skip "the package for C#: it needs the Debian packages mono-devel nunit-console pkg-config zip"
fi
