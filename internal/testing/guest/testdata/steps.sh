# shellcheck shell=bash
# What procedures.sh and containers.sh share. Both run inside the guest, as a user with sudo.
set -Eeuo pipefail
[ -x /usr/local/sbin/serial-shell ] || { echo 'this script is only for the guest: run "make guest"'; exit 2; }
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR
manual=docs output=~/output

fail() {
  echo "$*" >&2
  exit 1
}

# says PATTERN COMMAND...: the command succeeds, and its output matches.
says() {
  echo "\$ ${*:2}"
  "${@:2}" 2>&1 | tee "$output"
  [[ $(<"$output") =~ $1 ]] || fail "want output like: $1"
}

refused() { ! "$@"; }

# block PAGE HEADING [N]: the first code block after a heading of the manual, or the Nth.
block() {
  awk -v heading="^#+ $2" -v n="${3:-1}" '$0 ~ heading { found = 1 } found && /^```/ { fences++; next } fences == 2 * n - 1' \
    "$manual/$1" | grep . || fail "$manual/$1 has no code block under \"$2\""
}
