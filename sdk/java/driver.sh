#!/bin/sh
# driver.sh OUT: builds this SDK, and says how to start its driver for sdk/conformance. JAVA names another JVM for it.
set -eu
cd "$(dirname "$0")"
for tool in javac mvn; do
  command -v $tool >/dev/null || { echo "Java: it needs a JDK from 11 on, and Maven" >&2; exit 3; }
done
mvn -q -B package -Dmaven.test.skip >&2
mkdir -p "$1"
cp "target/muster-client-$(cat ../../internal/build/VERSION).jar" "$1/muster-client.jar"
javac --release 8 -Xlint:-options -cp "$1/muster-client.jar" -d "$1" src/test/java/muster/client/Driver.java
case $(uname) in MINGW* | MSYS*) separator=";" ;; *) separator=: ;; esac
# A heap of its own for each of many processes has to be small.
echo "${JAVA:-java} -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '$1$separator$1/muster-client.jar' muster.client.Driver"
