#!/usr/bin/env bash
# papers.sh DIR OS/ARCH: what an archive has beside its programs: README, manual, licenses and files for deployment.
set -euo pipefail
out=$(realpath "$1") muster=./muster
[ "${2%/*}" != windows ] || muster='.\muster.exe'
cd "$(dirname "$0")/.."
deploy/manual.sh "$out"
cp LICENSE.txt "$out/LICENSE" # the name in archives up to 0.3.0, which packagers' scripts use
cp -r deploy "$out/"
rm -r "$out"/deploy/{packages,windows,Dockerfile,*.sh}
deploy/notices.sh >"$out/third-party.txt"

# The README's section "Try it" is for a clone. An archive has no Makefile.
{
  sed '/^## Try it/q' README.md
  cat <<END

In the folder of this file:

\`\`\`
$muster demo
\`\`\`

Open the link in the line \`portal\`. You see a company with three months of history, and its devices at work. Ctrl-C ends the demo.
With \`--vendor\`, it also shows the vendor's activation server.

To run muster as a service, [install it](docs/INSTALL.md).

END
  sed '1,/^## Try it/d' README.md | sed -n '/^\[<img/,$p'
} >"$out/README.md"
deploy/links.sh "$out"
