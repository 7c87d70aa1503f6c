#!/bin/sh
# build.sh OUT: the assembly, its tests, the driver and the native library in OUT, with Mono.
set -eu
cd "$(dirname "$0")"
../../cmd/libmuster/build.sh "$1"
${GO:-go} build -o "$1/serve" ../testserver/serve
mcs="mcs -warnaserror -langversion:7 -define:TRACE -debug"
standard=/usr/lib/mono/4.7.2-api/Facades/netstandard.dll
$mcs -target:library -out:"$1/Muster.Client.dll" -doc:"$1/Muster.Client.xml" -nowarn:1591 -r:"$standard" src/*.cs
# Tests see the internals: they are compiled with them.
$mcs -target:library -out:"$1/Muster.Tests.dll" $(pkg-config --libs nunit) src/*.cs test/Server.cs test/ClientTest.cs \
  test/TermsTest.cs examples/Travel.cs examples/Solver.cs
$mcs -out:"$1/driver.exe" -r:"$1/Muster.Client.dll" -r:Mono.Posix test/Driver.cs
$mcs -out:"$1/reader.exe" -r:"$1/Muster.Client.dll" examples/Reader.cs
