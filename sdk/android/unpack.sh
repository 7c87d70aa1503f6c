#!/bin/sh
# unpack.sh FOLDER: puts the classes of each AAR in FOLDER beside it, as a jar.
set -eu
for library in "$1"/*.aar; do
  unzip -p "$library" classes.jar >"${library%.aar}.jar"
done
