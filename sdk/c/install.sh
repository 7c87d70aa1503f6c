#!/bin/sh
# install.sh PREFIX [PLATFORM]: headers, libraries, pkg-config and CMake files of the C and C++
# SDK, below PREFIX. PLATFORM is one of cmd/libmuster/build.sh; the default is this machine.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../..
version=$(cat "$root/internal/build/VERSION")

mkdir -p "$1/include" "$1/lib/pkgconfig" "$1/lib/cmake/muster" "$1/share/doc/muster/examples"
"$root/cmd/libmuster/build.sh" "$1/lib" ${2:+"$2"}
mv "$1/lib/muster.h" "$1/include/"
mv "$1/lib/LICENSES.txt" "$1/share/doc/muster/"
if [ -f "$1/lib/muster.dll" ]; then
  mkdir -p "$1/bin"
  mv "$1/lib/muster.dll" "$1/bin/"
fi
cp "$here/include/muster.hpp" "$1/include/"
cp "$here"/examples/* "$1/share/doc/muster/examples/"
cp "$here/cmake/muster-config.cmake" "$1/lib/cmake/muster/"
sed "s/@VERSION@/$version/" "$here/cmake/muster-config-version.cmake.in" >"$1/lib/cmake/muster/muster-config-version.cmake"
sed "s/@VERSION@/$version/" "$here/muster.pc.in" >"$1/lib/pkgconfig/muster.pc"
