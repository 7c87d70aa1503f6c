#!/bin/sh
# pack.sh VERSION OUT: the AAR with its sources, Javadoc and POM, in OUT.
set -eu
name=$(realpath "$2")/muster-android-$1
cd "$(dirname "$0")"
./build.sh
# The sources of the Java SDK import its libraries, which have other names in the classes.
mvn -q -B -f ../java/pom.xml org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies \
  -DincludeScope=runtime -DoutputDirectory="$PWD/target/imported"
javadoc -quiet -notimestamp -Xdoclint:all,-missing -encoding UTF-8 -d target/javadoc \
  -cp 'target/classes:target/libs/*:target/imported/*' \
  src/main/java/muster/android/*.java ../java/src/main/java/muster/client/*.java
cp target/muster-android.aar "$name.aar"
cp src/main/published.pom "$name.pom"
jar --create --file "$name-sources.jar" -C src/main/java muster/android -C ../java/src/main/java muster/client
jar --create --file "$name-javadoc.jar" -C target/javadoc .
