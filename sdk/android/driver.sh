#!/bin/sh
# driver.sh OUT: builds the AAR, and says how to start its driver for sdk/conformance.
set -eu
cd "$(dirname "$0")"
for tool in javac mvn unzip; do
  command -v $tool >/dev/null || { echo "Android: it needs a JDK from 11 on, Maven and unzip" >&2; exit 3; }
done
./build.sh >&2
mkdir -p "$1"
cp target/aar/classes.jar "$1/"
# shellcheck disable=SC2046 # the names have no blanks
javac -cp "$1/classes.jar" -d "$1" ../java/src/test/java/muster/client/Driver.java $(find src/driver -name '*.java')
echo "java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '$1:$1/classes.jar' muster.android.AndroidDriver"
