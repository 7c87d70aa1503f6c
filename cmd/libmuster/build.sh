#!/bin/sh
# build.sh OUT [linux/amd64 | linux/arm64 | windows/amd64]: the library, muster.h and licenses, in OUT.
# Linux: libmuster.so.1, its link libmuster.so, and libmuster.a; Windows: muster.dll and its import library.
# Cross compilers are Debian's: gcc-aarch64-linux-gnu, gcc-mingw-w64-x86-64.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
go=${GO:-go}
mkdir -p "$1"
out=$(cd "$1" && pwd)
platform=${2:-$($go env GOHOSTOS)/$($go env GOHOSTARCH)}
export CGO_ENABLED=1 GOOS="${platform%/*}" GOARCH="${platform#*/}"
cross=
if [ "$platform" != "$($go env GOHOSTOS)/$($go env GOHOSTARCH)" ]; then
  case $platform in
    linux/amd64) cross=x86_64-linux-gnu- ;;
    linux/arm64) cross=aarch64-linux-gnu- ;;
    windows/amd64) cross=x86_64-w64-mingw32- ;;
    *) echo "build.sh: $platform is no platform of the library" >&2; exit 2 ;;
  esac
  export CC="${cross}gcc"
fi

version=${VERSION:-$(git -C "$here" describe --tags --always --dirty 2>/dev/null || echo unknown)}

# LIBMUSTER_BUILDS names a directory in which a caller that needs the library several times has it built once.
if [ -n "${LIBMUSTER_BUILDS-}" ]; then
  kept=$LIBMUSTER_BUILDS/$GOOS-$GOARCH-$version
  if [ ! -d "$kept" ]; then
    fresh=$(mktemp -d "$kept.XXXXXX")
    LIBMUSTER_BUILDS='' "$here/build.sh" "$fresh" "$platform"
    mv -T "$fresh" "$kept" 2>/dev/null || rm -r "$fresh" # another build was faster
  fi
  exec cp -RP "$kept/." "$out/"
fi

# The runtime does not send signals to threads (SIGURG, to preempt): the host's own would be
# woken from their waits. Names come from DNS and /etc/hosts, without libresolv.
flags="-s -w -X runtime.godebugDefault=asyncpreemptoff=1 -X muster/internal/build.version=$version"
build() { # MODE FILE EXTLDFLAGS
  (cd "$here" && $go build -trimpath -buildvcs=false -tags netgo,osusergo,nethttpomithttp2 -buildmode="$1" \
    -ldflags "$flags -extldflags '$3'" -o "$out/$2" .)
}

case $GOOS in
  linux)
    # Before glibc 2.34, threads and dlopen were libraries of their own.
    libraries=$("${CC:-gcc}" -print-file-name=libpthread.so.0)
    libraries="$libraries,$("${CC:-gcc}" -print-file-name=libdl.so.2)"
    CGO_CFLAGS="-O2 -include $here/glibc.h" build c-shared libmuster.so.1 \
      "-Wl,--version-script=$here/muster.map,-soname,libmuster.so.1,--no-as-needed,$libraries"
    ln -sf libmuster.so.1 "$out/libmuster.so"
    build c-archive whole.a ""
    # One object, in which only muster_* can be seen.
    "${cross}ld" -r --whole-archive "$out/whole.a" -o "$out/muster.o"
    "${cross}objcopy" --wildcard --keep-global-symbol='muster_*' "$out/muster.o"
    rm -f "$out/libmuster.a"
    "${cross}ar" rcs "$out/libmuster.a" "$out/muster.o"
    rm "$out/whole.a" "$out/muster.o" "$out/whole.h"
    ;;
  windows)
    # Go also shows its own side here, as core*.
    build c-shared muster.dll "-Wl,--out-implib,$out/libmuster.dll.a"
    ;;
esac
rm -f "$out/libmuster.so.h" "$out/libmuster.h" # Go's own, not for applications
cp "$here/muster.h" "$out/muster.h"

# What an application has to ship beside it: the licenses of all code in the library.
(cd "$here" && {
  cat ../../LICENSE
  printf '\n\n==== Go ====\n\n'
  cat "$($go env GOROOT)/LICENSE"
  $go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Dir}}{{end}}{{end}}' . | sort -u | while read -r module dir; do
    printf '\n\n==== %s ====\n\n' "$module"
    cat "$dir"/LICENSE*
  done
}) >"$out/LICENSES.txt"
