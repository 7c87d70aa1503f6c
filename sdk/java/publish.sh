#!/usr/bin/env bash
# publish.sh DIST VERSION [--dry-run]: signs the packages for Java and Android, checks them, and uploads them to Maven
# Central. A dry run ends before the upload. Central requires these, and only the publisher knows them:
#
#   MAVEN_TOKEN      a user token of the Central Portal, as NAME:PASSWORD
#   MAVEN_GROUP      a namespace that the account has verified, such as com.example
#   MAVEN_DEVELOPER  who answers for the packages
#   PROJECT_URL      where the sources are
#
# gpg signs with its default key, which has to be on a public key server. MAVEN_PORTAL names another portal.
set -euo pipefail
dist=$1 version=$2 dry=${3-}
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT

fail() {
  echo "Maven Central: $*" >&2
  exit 1
}

# portal PATH ARGUMENT...: a request of the publisher's API. The token stays off the command line.
portal() {
  curl --silent --show-error --fail --max-time 600 --header @"$home/authorization" "${@:2}" \
    "${MAVEN_PORTAL:-https://central.sonatype.com}/api/v1/publisher/$1"
}

xml() { sed 's/&/\&amp;/g; s/</\&lt;/g' <<<"$1"; }

# complete POM: the POM with the publisher's facts.
complete() {
  sed "s|^  <groupId>muster<|  <groupId>$MAVEN_GROUP<|; /^<\/project>/d" "$1"
  cat <<XML
  <url>$(xml "$PROJECT_URL")</url>
  <scm>
    <url>$(xml "$PROJECT_URL")</url>
    <connection>scm:git:$(xml "$PROJECT_URL")</connection>
    <developerConnection>scm:git:$(xml "$PROJECT_URL")</developerConnection>
  </scm>
  <developers>
    <developer>
      <name>$(xml "$MAVEN_DEVELOPER")</name>
    </developer>
  </developers>
</project>
XML
}

# stage ARTIFACT TYPE: its files in the layout of a repository, checked and signed.
stage() {
  local name=$1-$version folder=$home/bundle/${MAVEN_GROUP//.//}/$1/$version
  mkdir -p "$folder"
  cp "$dist/$name"{".$2",-sources.jar,-javadoc.jar,.pom} "$folder/" || fail "$dist lacks files of $1: run \"make release\""
  complete "$dist/$name.pom" >"$folder/$name.pom"
  sed '/<packaging>aar/d' "$folder/$name.pom" >"$home/pom.xml" # Maven knows no such packaging
  mvn -q -B -f "$home/pom.xml" org.kordamp.maven:pomchecker-maven-plugin:1.7.0:check-maven-central ||
    fail "the POM of $1 breaks a rule"
  for file in "$folder"/*; do
    gpg --quiet --armor --detach-sign "$file" || fail "gpg can't sign: make a key, or import yours"
    for sum in md5 sha1; do "${sum}sum" <"$file" | cut -d' ' -f1 >"$file.$sum"; done
  done
}

upload() {
  local id status
  jar --create --no-manifest --file "$home/bundle.zip" -C "$home/bundle" .
  id=$(portal "upload?publishingType=AUTOMATIC&name=muster-$version" --form bundle=@"$home/bundle.zip")
  for _ in $(seq 360); do
    status=$(portal "status?id=$id" --request POST)
    case $status in
      *'"FAILED"'*) fail "it has refused the upload: $status" ;;
      *'"PUBLISHING"'* | *'"PUBLISHED"'*) return ;;
    esac
    sleep 5
  done
  fail "it still checks the upload $id after 30 minutes: look at it in the portal"
}

for name in MAVEN_TOKEN MAVEN_GROUP MAVEN_DEVELOPER PROJECT_URL; do
  [ -n "${!name-}" ] || fail "$name is not set: see sdk/java/publish.sh"
done
[[ $MAVEN_GROUP =~ ^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)+$ ]] || fail "MAVEN_GROUP is no namespace such as com.example"
echo "Authorization: Bearer $(printf %s "$MAVEN_TOKEN" | base64 -w0)" >"$home/authorization"
known=$(portal "published?namespace=$MAVEN_GROUP&name=muster-client&version=$version") ||
  fail "it does not answer, or does not take MAVEN_TOKEN: make a new token"
if [[ $known = *true* ]]; then
  echo "Maven Central has version $version already"
  exit
fi
stage muster-client jar
stage muster-android aar
[ -n "$dry" ] || upload
