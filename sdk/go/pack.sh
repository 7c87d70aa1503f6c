#!/bin/sh
# pack.sh VERSION OUT: the public Go packages and what they import, as a module in OUT/muster-go-VERSION.tar.gz.
set -eu
go=${GO:-go}
module=$(cd "$2" && pwd)/muster-go-$1
cd "$(dirname "$0")/../.."
own='{{with .Module}}{{if .Main}}{{$.ImportPath}}{{end}}{{end}}'
public=". ./client/deviceqr"
packages=$(for system in linux darwin windows; do GOOS=$system $go list -deps -f "$own" $public; done | sort -u)
for package in $packages; do
  [ "$package" != muster ] || continue
  mkdir -p "$module/${package#muster/}"
  find "${package#muster/}" -maxdepth 1 -type f ! -name '*_test.go' -exec cp -t "$module/${package#muster/}" {} +
done
cp muster.go go.mod go.sum LICENSE.txt "$module/"
$go -C "$module" mod tidy # leaves out what only the server needs
deploy/archive.sh "$module"
rm -r "$module"
