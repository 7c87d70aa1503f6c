#!/bin/sh
# build.sh OUT [PLATFORM]: the library, muster.h and licenses, in OUT. The default is this machine.
#   linux/amd64, linux/arm64   libmuster.so.1, its link libmuster.so, and libmuster.a
#   musl/amd64, musl/arm64     the same for Linux with musl, such as Alpine
#   darwin/amd64, darwin/arm64 libmuster.1.dylib and its link libmuster.dylib
#   windows/amd64              muster.dll and its import library
# Cross compilers are Debian's gcc-aarch64-linux-gnu and gcc-mingw-w64-x86-64. For musl and macOS it is zig, as
# python-zig of the PyPI package ziglang; ZIG names another command.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
go=${GO:-go}
mkdir -p "$1"
out=$(cd "$1" && pwd)
platform=${2:-$($go env GOHOSTOS)/$($go env GOHOSTARCH)}
system=${platform%/*}
export CGO_ENABLED=1 GOOS="$system" GOARCH="${platform#*/}"
processor=$(echo "$GOARCH" | sed 's/amd64/x86_64/; s/arm64/aarch64/')
cross=
if [ "$platform" != "$($go env GOHOSTOS)/$($go env GOHOSTARCH)" ]; then
  case $platform in
    linux/amd64 | linux/arm64) cross=$processor-linux-gnu- CC=${cross}gcc ;;
    windows/amd64) cross=x86_64-w64-mingw32- CC=${cross}gcc ;;
    musl/amd64 | musl/arm64)
      cross=$processor-linux-gnu- GOOS=linux CC="${ZIG:-python-zig} cc -target $processor-linux-musl"
      ;;
    darwin/amd64 | darwin/arm64) CC="${ZIG:-python-zig} cc -target $processor-macos.13.0" ;;
    *) echo "build.sh: $platform is no platform of the library" >&2; exit 2 ;;
  esac
  export CC
fi

version=${VERSION:-$(cat "$here/../../internal/build/VERSION")}

# LIBMUSTER_BUILDS names a directory in which a caller that needs the library several times has it built once.
if [ -n "${LIBMUSTER_BUILDS-}" ]; then
  kept=$LIBMUSTER_BUILDS/$system-$GOARCH-$version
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
tags=netgo,osusergo,nethttpomithttp2
build() { # MODE FILE [LINKER FLAG...]
  mode=$1 file=$2 quoted=
  shift 2
  for flag; do quoted="$quoted \"$flag\""; done # Go splits them at blanks, which paths may have
  (cd "$here" && GOGC=400 $go build -trimpath -buildvcs=false -tags "$tags" -buildmode="$mode" \
    -ldflags "$flags -extldflags '$quoted'" -o "$out/$file" .)
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

archive() { # INPUT...: libmuster.a with one object, $work/muster.o, in which only muster_* can be seen
  "${cross}ld" -r --whole-archive "$@" -o "$work/muster.o"
  "${cross}objcopy" --wildcard --keep-global-symbol='muster_*' "$work/muster.o"
  rm -f "$out/libmuster.a"
  "${cross}ar" rcs "$out/libmuster.a" "$work/muster.o"
  rm "$out/whole.a" "$out/whole.h"
}

stub() { # FILE LIBRARY: stands for a library of macOS at link time, with the functions that Go takes from it
  symbols=$(cd "$($go env GOROOT)/src" && cat crypto/x509/internal/macos/*.go internal/syscall/unix/*_darwin.go |
    awk -v library="\"$2\"" '/^..go:cgo_import_dynamic/ && $4 == library { print "_" $3 }' | paste -sd,)
  mkdir -p "$(dirname "$work/$1")"
  cat >"$work/$1" <<TBD
--- !tapi-tbd
tbd-version: 4
targets: [ x86_64-macos, arm64-macos ]
install-name: '$2'
exports:
  - targets: [ x86_64-macos, arm64-macos ]
    symbols: [ $symbols ]
...
TBD
}

case $system in
  linux)
    # Before glibc 2.34, threads and dlopen were libraries of their own.
    libraries=$("${CC:-gcc}" -print-file-name=libpthread.so.0)
    libraries="$libraries,$("${CC:-gcc}" -print-file-name=libdl.so.2)"
    CGO_CFLAGS="-O2 -include '$here/glibc.h'" build c-shared libmuster.so.1 \
      "-Wl,--version-script=$here/muster.map,-soname,libmuster.so.1,--no-as-needed,$libraries"
    ln -sf libmuster.so.1 "$out/libmuster.so"
    build c-archive whole.a
    archive "$out/whole.a"
    ;;
  musl)
    build c-archive whole.a
    # musl/start.c starts the runtime, and says why.
    (cd "$work" && "${cross}ar" x "$out/whole.a" go.o &&
      "${cross}objcopy" --rename-section .init_array=muster_runtime go.o && "${cross}ar" r "$out/whole.a" go.o)
    $CC -O2 -g0 -fPIC -c "$here/musl/start.c" -o "$work/start.o"
    archive "$out/whole.a" "$work/start.o"
    $CC -O2 -shared -s -Wl,--version-script="$here/muster.map",-soname,libmuster.so.1,-z,nodelete \
      "$work/muster.o" -o "$out/libmuster.so.1"
    ln -sf libmuster.so.1 "$out/libmuster.so"
    ;;
  darwin)
    for name in CoreFoundation Security; do
      stub "$name.framework/$name.tbd" "/System/Library/Frameworks/$name.framework/Versions/A/$name"
    done
    stub libresolv.tbd /usr/lib/libresolv.9.dylib
    tags=osusergo,nethttpomithttp2 # only the system's resolver knows the names of a VPN
    build c-shared libmuster.1.dylib "-F$work" "-L$work" -Wl,-install_name,@rpath/libmuster.1.dylib
    ln -sf libmuster.1.dylib "$out/libmuster.dylib"
    ;;
  windows)
    # Go also shows its own side here, as core*.
    build c-shared muster.dll "-Wl,--out-implib,$out/libmuster.dll.a"
    ;;
esac
rm -f "$out/libmuster.so.h" "$out/libmuster.1.h" "$out/libmuster.h" # Go's own, not for applications
cp "$here/muster.h" "$out/muster.h"

# What an application has to ship beside it: the licenses of all code in the library.
(cd "$here" && {
  cat ../../LICENSE.txt
  printf '\n\n==== Go ====\n\n'
  cat "$($go env GOROOT)/LICENSE"
  $go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Dir}}{{end}}{{end}}' . | sort -u | while read -r module dir; do
    printf '\n\n==== %s ====\n\n' "$module"
    cat "$dir"/LICENSE*
  done
}) >"$out/LICENSES.txt"
