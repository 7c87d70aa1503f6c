#!/usr/bin/env bash
# Builds the .deb and the .rpm of the server: build.sh VERSION ARCH PROGRAM DIRECTORY,
# where ARCH is Go's name of the architecture and PROGRAM the muster built for it.
set -euo pipefail
version=$1 arch=$2 program=$(realpath "$3") out=$(realpath "$4")
cd "$(dirname "$0")"
export MAINTAINER="muster maintainers <maintainers@muster.example>"
nfpm=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
share=$root/usr/share doc=$root/usr/share/doc/muster
install -D -m 0755 "$program" "$root/usr/bin/muster"
install -d "$root/usr/lib/systemd/system" "$doc"
sed 's,/usr/local/bin/,/usr/bin/,' ../muster.service >"$root/usr/lib/systemd/system/muster.service"
# Manual pages and completions, by the program for this machine.
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
export SOURCE_DATE_EPOCH
env -u GOOS -u GOARCH CGO_ENABLED=0 go run -trimpath -tags packaging ../../cmd/muster "$share"
gzip -9n "$share"/man/man1/*
./manual.sh "$doc"
cp copyright "$doc/"
../notices.sh | gzip -9nc >"$doc/third-party.gz"
gzip -9nc ../../CHANGELOG.md >"$doc/changelog.gz"
gzip -9nc >"$doc/changelog.Debian.gz" <<END
muster (${version/-/\~}-1) stable; urgency=medium

  * Version $version; changelog.gz says what is new.

 -- $MAINTAINER  $(LC_ALL=C date --utc --date="@$SOURCE_DATE_EPOCH" -R)
END
install -D -m 0644 lintian-overrides "$root/usr/share/lintian/overrides/muster"
find "$root" -type d -exec chmod 0755 {} + -o -type f ! -perm /0111 -exec chmod 0644 {} +

export ROOT=$root VERSION=$version ARCH=$arch
for format in deb rpm; do
  go run $nfpm package --config nfpm.yaml --packager $format --target "$out/" >/dev/null
done
