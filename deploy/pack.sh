#!/usr/bin/env bash
# Packs one platform of a release: pack.sh VERSION OS/ARCH DIRECTORY. The directory, which
# has the programs and the papers, becomes an archive beside it, and with the tools for them
# also packages (Linux) or an installer (Windows).
set -euo pipefail
version=$1 os=${2%/*} arch=${2#*/} source=$(realpath "$3")
cd "$(dirname "$0")"
./archive.sh "$source"
if [ "$os" = linux ]; then
  for program in muster muster-vendor; do
    packages/build.sh "$version" "$arch" "$source/$program" "$(dirname "$source")"
  done
elif [ "$os" = windows ] && command -v makensis >/dev/null; then
  makensis -V2 -DVERSION="$version" -DSOURCE="$source" -DOUT="$source.exe" windows/muster.nsi
fi
