#!/usr/bin/env bash
# notices.sh: the licenses of everything that the programs are made of, as one text.
set -euo pipefail
cd "$(dirname "$0")/.."
echo "muster contains the following software. Each license applies to its part."
# notice NAME VERSION FILE...
notice() {
  printf '\n%s\n%s %s\n%s\n' "$(printf '=%.0s' {1..78})" "$1" "$2" "$(printf -- '-%.0s' {1..78})"
  cat "${@:3}"
}
notice "Go's library" "$(go env GOVERSION)" "$(go env GOROOT)/LICENSE"
for system in linux darwin windows; do
  GOOS=$system GOARCH=amd64 CGO_ENABLED=0 go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/muster ./cmd/muster-vendor ./cmd/muster-bench
done | LC_ALL=C sort -u | while read -r path version dir; do
  mapfile -t files < <(find "$dir" -maxdepth 1 -type f \( -iname 'licen[sc]e*' -o -iname 'copying*' -o -iname 'notice*' \) | LC_ALL=C sort)
  [ ${#files[@]} -gt 0 ] || { echo "$path has no license file" >&2; exit 1; }
  notice "$path" "$version" "${files[@]}"
done
notice uPlot "" internal/uplot/LICENSE.txt
for file in internal/web/pages/assets/kept/*.LICENSE.txt; do
  notice "$(basename "$file" .LICENSE.txt)" "" "$file"
done
