#!/bin/sh
# pack.sh VERSION OUT: the jar with its sources, Javadoc and POM, in OUT.
set -eu
name=muster-client-$1 out=$(realpath "$2")
cd "$(dirname "$0")"
mvn -q -B package source:jar-no-fork javadoc:jar -Dmaven.test.skip
cp "target/$name.jar" "target/$name-sources.jar" "target/$name-javadoc.jar" "$out/"
# Applications get no dependency, and need nothing of the build.
sed '/^  <properties>/,/^  <\/build>/d' pom.xml >"$out/$name.pom"
