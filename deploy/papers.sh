#!/usr/bin/env bash
# papers.sh DIR OS/ARCH: what an archive has beside its programs: README, manual, licenses and files for deployment.
set -euo pipefail
out=$(realpath "$1") muster=./muster
[ "${2%/*}" != windows ] || muster='.\muster.exe'
cd "$(dirname "$0")/.."
deploy/manual.sh "$out"
cp LICENSE.txt "$out/LICENSE" # the name that packagers' scripts use
git ls-files -z deploy | xargs -0 cp --parents -t "$out" # not a .env or license file that lies there
rm -r "$out"/deploy/{packages,windows,Dockerfile,*.sh}
deploy/notices.sh >"$out/third-party.txt"
[ "${2%/*}" != linux ] || deploy/image.sh "$out"

# The README's section "Try it" is for a clone, and so are its commands that build. An archive has no Makefile and no
# sources, and its programs lie beside the README.
{
  sed '/^## Try it/q' README.md
  cat <<END

In the folder of this file:

\`\`\`
$muster demo
\`\`\`

Open the link in the line \`portal\`. You see a company with three months of history, and its devices at work. Ctrl-C ends the demo.
With \`--vendor\`, it also shows the vendor's activation server.

END
  sed -n '/^\[<img/,$p' README.md | sed -E '
    s/^Build the programs, make /Make /
    /^\$ make build$/d
    /^\$ /,/^```$/s|bin/muster|./muster|g
    s/\[build a package\]\([^)]*\) and //
    /^Save this as `main.go`/,/^## /{
      /^## /!d
      i [The tutorial](docs/start/developer.md#go) builds such a program with the Go SDK of a release.\n
    }'
} >"$out/README.md"
deploy/links.sh "$out"
