#!/usr/bin/env bash
# check.sh: builds the AAR, checks its API level, builds the app of the guide with it as Gradle would, and tests both.
set -euo pipefail
cd "$(dirname "$0")"
./build.sh
mvn -q -B animal-sniffer:check dependency:copy-dependencies dependency:copy@tools -Dout=target/test
./unpack.sh target/test
tools=target/test/tools
mkdir target/{app,tests}
mv target/test/org.robolectric.android-all-8*.jar target/android.jar # Robolectric brings the framework of each version
libraries=$(printf '%s:' target/aar/classes.jar target/test/*.jar)target/android.jar

# Resources: only WorkManager reads any.
unzip -q -o $tools/aapt2-linux.jar aapt2 -d $tools
unzip -q target/test/androidx.work.work-runtime-*.aar 'res/*' -d target/app
chmod +x $tools/aapt2
$tools/aapt2 compile --dir target/app/res -o target/app/res.zip
$tools/aapt2 link -I target/android.jar --manifest src/example/AndroidManifest.xml --min-sdk-version 26 \
  --extra-packages androidx.work --java target/app/java -o target/app/resources.apk target/app/res.zip

# The app gets its two keys from the test.
sed -E 's/^const val (\w+) = .*/val \1: String get() = System.getProperty("\1")/' src/example/MainActivity.kt >target/app/MainActivity.kt
java -XX:TieredStopAtLevel=1 -cp "$(printf '%s:' $tools/{kotlin,trove}*.jar target/test/org.jetbrains.*.jar)" \
  org.jetbrains.kotlin.cli.jvm.K2JVMCompiler -no-stdlib -no-reflect -Werror -cp "$libraries" -d target/tests target/app/MainActivity.kt

# Android's compiler takes the library, with the shrinker of release builds.
for library in target/libs/{androidx,com.google,org.jetbrains}*.jar; do others+=(--classpath "$library"); done
echo '-keep public class muster.client.*, muster.android.* { public *; }' >target/app/keep.pro
java -XX:TieredStopAtLevel=1 -cp $tools/r8.jar com.android.tools.r8.R8 --release --min-api 26 --output target/app \
  --lib "$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")" --lib target/android.jar \
  "${others[@]}" --pg-conf target/aar/proguard.txt --pg-conf target/app/keep.pro target/aar/classes.jar

javac -proc:none -Xlint:all,-classfile,-path -Werror -cp "target/tests:$libraries" -d target/tests target/app/java/androidx/work/R.java \
  src/test/java/muster/android/*.java ../java/src/test/java/muster/client/{Server,Keys}.java
mkdir -p target/tests/com/android/tools
printf '%s\n' android_merged_manifest=src/example/AndroidManifest.xml android_resource_apk=target/app/resources.apk \
  android_custom_package=com.example.scanner >target/tests/com/android/tools/test_config.properties
echo "127.0.0.1 localhost $(hostname)" >target/hosts # the tests ask no name server
newest=$(echo $tools/android-all-instrumented-15-*.jar) # Robolectric's own classes refer to it
java -XX:TieredStopAtLevel=1 -Drobolectric.offline=true -Drobolectric.dependency.dir=$tools -Djdk.net.hosts.file=target/hosts \
  -cp "target/tests:${libraries%:*}:$newest" org.junit.runner.JUnitCore muster.android.AndroidTest
