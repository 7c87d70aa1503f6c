#!/usr/bin/env bash
# dockerfiles.sh FILE: writes a tar file with all that the guest with Docker needs: containers.sh, a release's archive,
# what an image is built of in a clone, and the files of stand-ins for images that it can't pull.
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "$0")/../../../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/files/{archive,clone,prometheus}

deploy/papers.sh "$work/files/archive" linux/amd64
go build -o "$work/files/archive/" ./cmd/muster ./cmd/muster-vendor
git ls-files -z go.mod go.sum LICENSE.txt .dockerignore deploy | xargs -0 cp --parents -t "$work/files/clone"

prometheus=$(command -v prometheus)
# shellcheck disable=SC2046 # one argument for each library
cp --dereference --parents "$prometheus" $(ldd "$prometheus" | grep -o '/[^ ]*') "$work/files/prometheus"
cp internal/testing/guest/testdata/{containers,steps}.sh "$work/files"
tar -cf "$out" --owner alice --group alice -C "$work/files" .
