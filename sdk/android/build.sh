#!/usr/bin/env bash
# build.sh: target/muster-android.aar, with the classes of the Java SDK in it. Its libraries stay in target/libs.
set -euo pipefail
cd "$(dirname "$0")"
rm -rf target
mkdir -p target/{classes,aar}
mvn -q -B -f ../java/pom.xml package -Dmaven.test.skip
mvn -q -B dependency:copy-dependencies -DincludeScope=runtime -Dout=target/libs
./unpack.sh target/libs

unzip -q "../java/target/muster-client-$(cat ../../internal/build/VERSION).jar" -d target/classes \
  -x 'META-INF/maven/*' 'META-INF/versions/*' META-INF/MANIFEST.MF
javac --release 8 -Xlint:all,-options,-classfile -Werror -cp 'target/classes:target/libs/*' -d target/classes \
  src/main/java/muster/android/*.java

mv target/classes/META-INF/proguard/muster.pro target/aar/proguard.txt
cp src/main/AndroidManifest.xml target/aar/
touch target/aar/R.txt
jar --create --no-manifest --file target/aar/classes.jar -C target/classes .
jar --create --no-manifest --file target/muster-android.aar -C target/aar .
