#!/bin/sh
# check.sh: builds the assembly with Mono and tests it against a real server.
set -eu
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
"$(dirname "$0")/build.sh" "$home"
mcs -warnaserror -out:"$home/exit.exe" -r:"$home/Muster.Client.dll" "$(dirname "$0")/test/Exit.cs"
mcs -warnaserror -out:"$home/camera.exe" -r:"$home/Muster.Client.dll" "$(dirname "$0")/examples/Camera.cs"
cd "$home"
export LD_LIBRARY_PATH="$home" MUSTER_TEST_SERVER="$home/serve"
nunit-console -nologo -noxml Muster.Tests.dll
# All types that the assembly uses are in .NET Standard 2.0.
monodis --exported /usr/lib/mono/4.7.2-api/Facades/netstandard.dll | sed -n 's/^[0-9]*: \([^ ]*\) is in.*/\1/p' | sort >standard
monodis --typeref Muster.Client.dll | sed -n 's,^[0-9]*: \[.*\]\([^/]*\).*,\1,p' | sort -u >used
test -s standard && test -s used
comm -13 standard used >missing
test ! -s missing || { echo "these types are not in .NET Standard 2.0:"; cat missing; exit 1; }
