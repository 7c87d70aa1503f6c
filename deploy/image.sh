#!/usr/bin/env bash
# image.sh DIR: the Dockerfile of a release's archive. Its first stage copies the archive's programs, so the build needs
# no sources, no base image and no network.
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "$0")/.."
mkdir "$out/deploy/empty"
GOOS='' GOARCH='' go run ./internal/build/roots >"$out/deploy/ca-certificates.crt"
printf '%s\n' '*' '!muster' '!muster-vendor' '!*.txt' '!deploy/ca-certificates.crt' '!deploy/empty' >"$out/.dockerignore"
{
  cat <<'END'
# The programs of this archive in an empty image. How to run it: docs/install/containers.md.
FROM scratch AS build
COPY muster muster-vendor /src/bin/
COPY LICENSE.txt third-party.txt /src/
COPY deploy/ca-certificates.crt /etc/ssl/certs/
COPY deploy/empty /empty

END
  sed -n '/^FROM scratch AS base/,$p' deploy/Dockerfile
} >"$out/deploy/Dockerfile"
