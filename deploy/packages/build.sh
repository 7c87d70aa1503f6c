#!/usr/bin/env bash
# Builds the .deb and the .rpm of a server: build.sh VERSION ARCH PROGRAM DIRECTORY,
# where ARCH is Go's name of the architecture and PROGRAM the muster or muster-vendor built for it.
# Both get the same scripts, with their name in place of @NAME@.
set -euo pipefail
version=$1 arch=$2 program=$(realpath "$3") out=$(realpath "$4")
name=muster
[[ ${3##*/} != muster-vendor* ]] || name=muster-vendor
cd "$(dirname "$0")"
export MAINTAINER="muster maintainers <maintainers@muster.example>"
nfpm=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
share=$root/usr/share doc=$root/usr/share/doc/$name
install -D -m 0755 "$program" "$root/usr/bin/$name"
install -d "$root/usr/lib/systemd/system" "$doc"
sed 's,/usr/local/bin/,/usr/bin/,' ../$name.service >"$root/usr/lib/systemd/system/$name.service"
# Manual pages and completions, by the program for this machine.
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
export SOURCE_DATE_EPOCH
env -u GOOS -u GOARCH CGO_ENABLED=0 go run -trimpath -tags packaging ../../cmd/$name "$share"
gzip -9n "$share"/man/man1/*
./manual.sh "$doc"
cp copyright "$doc/"
../notices.sh | gzip -9nc >"$doc/third-party.gz"
gzip -9nc ../../CHANGELOG.md >"$doc/changelog.gz"
gzip -9nc >"$doc/changelog.Debian.gz" <<END
$name (${version/-/\~}-1) stable; urgency=medium

  * Version $version; changelog.gz says what is new.

 -- $MAINTAINER  $(LC_ALL=C date --utc --date="@$SOURCE_DATE_EPOCH" -R)
END
sed "s/@NAME@/$name/g" lintian-overrides | install -D -m 0644 /dev/stdin "$share/lintian/overrides/$name"
if [ $name = muster-vendor ]; then # small systems leave out /usr/share/doc
  mkdir -p "$share/$name/stripe"
  cp ../shop/{setup.sh,Caddyfile} "$share/$name/"
  cp ../../examples/stripe/*.* "$share/$name/stripe/"
fi
find "$root" -type d -exec chmod 0755 {} + -o -type f ! -perm /0111 -exec chmod 0644 {} +

cp -r deb rpm "$root/"
cp ../muster.yaml "$root/settings.yaml"
cat nfpm.yaml $name.yaml >"$root/nfpm.yaml"
sed -i "s/@NAME@/$name/g" "$root"/{deb/*,rpm/*,nfpm.yaml}
export ROOT=$root VERSION=$version ARCH=$arch
for format in deb rpm; do
  go run -exec "env -C $root" $nfpm package --config nfpm.yaml --packager $format --target "$out/" >/dev/null
done
