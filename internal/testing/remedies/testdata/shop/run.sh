#!/bin/bash
# run.sh OPTION...: runs the tests as root, among the files from files.sh. They change the whole machine.
set -eu
[[ $(hostname) =~ ^(license-a|guest)$ ]] || { echo 'this script is only for the machines of muster'\''s tests'; exit 2; }
cp -r "$(dirname "$0")" /srv/shop
cd /srv/shop
exec /usr/bin/python3 -c 'import sys; sys.path.insert(0, "/srv/shop/libraries"); import pytest; sys.exit(pytest.main())' \
  -q --exitfirst --tb=short test_*.py "$@"
