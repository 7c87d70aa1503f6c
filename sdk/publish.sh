#!/usr/bin/env bash
# publish.sh DIST VERSION [--dry-run]: uploads the SDKs of a release. Before the first upload it checks all packages
# and credentials; a dry run ends there. After a failure, run it again: what a registry has already stays as it is.
#
#   npm     NPM_TOKEN       NPM_REGISTRY names another registry than npm's own setting
#   pypi    PYPI_TOKEN      PYPI_URL names another one than twine's default
#   nuget   NUGET_API_KEY   NUGET_SOURCE names another one than the source "nuget.org"
#   maven   see java/publish.sh
#
# REGISTRIES chooses some of them. Only an upload shows whether a token may publish. npm comes first: it only stages
# the version, which can be undone, and a person approves it afterwards. The other uploads are final.
set -euo pipefail
if [ $# -lt 2 ] || [ "${3:---dry-run}" != --dry-run ] || [ $# -gt 3 ]; then
  echo "usage: publish.sh DIST VERSION [--dry-run]" >&2
  exit 2
fi
dist=$(realpath -m "$1") version=$2 dry=${3-}
cd "$(dirname "$0")"
export REGISTRIES=${REGISTRIES:-npm pypi nuget maven} # Maven Central is last: its credentials are proven
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT

faults=0
fault() {
  echo "publish.sh: $*" >&2
  faults=$((faults + 1))
}
stop_at_faults() {
  [ $faults = 0 ] || { echo "publish.sh: nothing was uploaded" >&2 && exit 1; }
}

# as_publisher ARGUMENT...: npm with the token, which it reads from the environment. Staging needs npm 11.15.
as_publisher() {
  local registry=${NPM_REGISTRY:-$(npm config get registry)}
  registry=${registry%/}/
  echo "${registry#*:}:_authToken=\${NPM_TOKEN}" >"$home/npmrc"
  npx --yes --loglevel error npm@11.21.3 "$@" --userconfig "$home/npmrc" --registry "$registry" --loglevel error
}

npm_package=$dist/muster-client-$version.tgz
npm_state='' # "published", or the id of the staged version

# find_at_npm sets npm_state. npm takes a version once, so it is a fault if it has another file under this one.
find_at_npm() {
  local known staged
  npm_state=published
  known=$(as_publisher view "@muster/client@$version" dist.shasum --prefer-online 2>/dev/null) || true
  if [ -z "$known" ]; then
    staged=$(as_publisher stage list @muster/client --json) ||
      { fault "npm does not list the staged versions of @muster/client: check the rights of NPM_TOKEN" && return; }
    read -r npm_state known < <(node -e 'const [list, version] = process.argv.slice(1);
      const { id = "", shasum = "" } = JSON.parse(list).find((item) => item.version === version) ?? {};
      console.log(id, shasum)' "$staged" "$version")
  fi
  if [ -z "$npm_state" ] || [ "$known" = "$(sha1sum <"$npm_package" | cut -d' ' -f1)" ]; then
    return
  elif [ "$npm_state" = published ]; then
    fault "npm has published another package as version $version: release a new version"
  else
    fault "npm has staged another package as version $version: run \"npm stage reject $npm_state\""
  fi
}

credentials_npm() {
  if [ -z "${NPM_TOKEN-}" ]; then
    fault "NPM_TOKEN is not set: make a token that may stage versions in the scope @muster"
  elif ! as_publisher whoami; then
    fault "the npm registry does not take NPM_TOKEN: make a new token"
  else
    find_at_npm
  fi
}
credentials_pypi() {
  [[ ${PYPI_TOKEN-} = pypi-* ]] || fault "PYPI_TOKEN is not set to an API token of PyPI, which begins with pypi-"
}
credentials_nuget() {
  [ -n "${NUGET_API_KEY-}" ] || fault "NUGET_API_KEY is not set: make a key that may push Muster.*"
}
credentials_maven() {
  java/publish.sh "$dist" "$version" --dry-run || fault "the packages or credentials for Maven Central are not ready"
}

upload_npm() {
  local tag=latest
  [[ $version != *-dev ]] || tag=next
  [ -n "$npm_state" ] || as_publisher stage publish --tag $tag "$npm_package" ||
    fault "npm did not stage version $version: NPM_TOKEN needs the right to write in the scope @muster"
  stop_at_faults
}
upload_pypi() { # PyPI accepts the same file twice
  "${PYTHON:-python3}" -m venv "$home/venv"
  "$home/venv/bin/pip" install --quiet twine==7.0.0
  TWINE_USERNAME=__token__ TWINE_PASSWORD=$PYPI_TOKEN "$home/venv/bin/twine" upload --non-interactive \
    --disable-progress-bar ${PYPI_URL:+--repository-url "$PYPI_URL"} "$dist/muster_client-${version/%-dev/.dev0}"{-*.whl,.tar.gz}
}
upload_nuget() {
  for name in Muster.Client Muster.Hosting; do
    DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 dotnet nuget push \
      "$dist/$name.$version.nupkg" --source "${NUGET_SOURCE:-nuget.org}" --api-key "$NUGET_API_KEY" --skip-duplicate
  done
}
upload_maven() { java/publish.sh "$dist" "$version"; }

for registry in $REGISTRIES; do
  declare -F "upload_$registry" >/dev/null || fault "REGISTRIES names $registry, which is none of: npm pypi nuget maven"
done
(cd "$dist" && sha256sum --check --quiet SHA256SUMS) ||
  fault "$dist is not as \"make release\" has left it: run that again"
stop_at_faults
./check-packages.sh "$dist" "$version" || fault "a package is not fit for its registry"
for registry in $REGISTRIES; do "credentials_$registry"; done
stop_at_faults
if [ -n "$dry" ]; then
  echo "version $version is ready for: $REGISTRIES. This was a dry run"
  exit
fi
[[ " $REGISTRIES " != *" npm "* ]] || upload_npm
for registry in $REGISTRIES; do
  [ "$registry" != npm ] || continue
  "upload_$registry"
  echo "published: $registry"
done
if [ "$npm_state" = published ]; then
  echo "published: npm"
elif [[ " $REGISTRIES " = *" npm "* ]]; then
  echo "staged: npm. To publish it, log in with your second factor and run: npm stage approve ${npm_state:-ID}"
  [ -n "$npm_state" ] || echo "\"npm stage list @muster/client\" shows the ID"
fi
