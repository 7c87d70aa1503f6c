#!/usr/bin/env bash
# version.sh check VERSION: fails unless this checkout may be released as VERSION.
# version.sh set VERSION: writes VERSION into the sources and into the package files of the SDKs.
# A version is a release, such as 1.2.0, or the way to one: 1.2.0-dev.
set -euo pipefail
cd "$(dirname "$0")/.."
action=$1 version=${2-} file=internal/build/VERSION
current=$(cat $file)

# The files that repeat the version, each with a pattern for the text in front of it.
declare -A copies=(
  [sdk/android/src/main/published.pom]='^  <version>'
  [sdk/dotnet/Muster.Client.nuspec]='^    <version>'
  [sdk/java/pom.xml]='^  <version>'
  [sdk/java/src/main/java/muster/client/Client.java]=' VERSION = "'
  [sdk/python/pyproject.toml]='^version = "'
  [sdk/typescript/package.json]='^  "version": "'
  [sdk/typescript/package-lock.json]='"name": "@muster/client",\n *"version": "'
)

fail() {
  echo "version $version: $*" >&2
  exit 1
}

# with_version FILE: its text, with the version in the place of the one that it has.
with_version() { sed -zE "s|(${copies[$1]/#^/\\n})[^\"<]*|\1$version|g" "$1"; }

# A version in development comes after all releases.
check_development() {
  local next=${version%-dev} newest
  newest=$(sed -n 's/^## \[\([0-9][0-9.]*\)\].*/\1/p' CHANGELOG.md | sort -V | tail -n 1)
  if printf '%s\n' "$next" "$newest" | sort -C -V; then
    fail "$newest is released already; give the sources a later version with \"make version RELEASE=…-dev\""
  fi
}

# A release has the sources of one commit: the one that has its tag, or else the one that wrote its version.
# A merge of that commit passes too, since hosted CIs test such merges.
check_release() {
  local commit
  [[ $(grep -m 1 '^## \[' CHANGELOG.md) = "## [$version]"* ]] ||
    fail "the first heading of CHANGELOG.md must name this version; see docs/internals/RELEASING.md"
  [ -z "$(git status --porcelain)" ] || fail "files have changed since the last commit; commit them first"
  if ! commit=$(git rev-parse --quiet --verify "refs/tags/v$version^{commit}"); then
    [ "$(git rev-parse --is-shallow-repository)" = false ] ||
      fail "a shallow clone can't tell which commit that is; run \"git fetch --unshallow --tags\""
    commit=$(git log -1 --format=%H -- $file)
  fi
  git diff --quiet "$commit" HEAD ||
    fail "that is commit ${commit:0:8}; give later sources a later version with \"make version RELEASE=…-dev\""
}

[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-dev)?$ ]] || fail "expected a version such as 1.4.0 or 1.4.0-dev"
if [ "$action" = set ]; then
  [[ $version != *-dev ]] || check_development
  for copy in "${!copies[@]}"; do
    text=$(with_version "$copy")
    echo "$text" >"$copy"
  done
  echo "$version" >$file
  exit
fi

[ "$version" = "$current" ] || fail "the sources are $current; \"make version RELEASE=$version\" changes that"
for copy in "${!copies[@]}"; do
  grep -qF "$version" "$copy" && with_version "$copy" | cmp -s - "$copy" ||
    fail "$copy names another version; run \"make version\""
done
if [[ $version = *-dev ]]; then check_development; else check_release; fi
