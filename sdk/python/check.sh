#!/bin/sh
# check.sh: builds the wheel and tests it as users install it, in an environment of its own.
# It needs Go, gcc, Python 3.9 or newer with venv, and PyPI.
set -eu
cd "$(dirname "$0")"
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
"${PYTHON:-python3}" -m venv "$home/venv"
PATH=$home/venv/bin:$PATH
pip wheel --quiet --no-deps --wheel-dir "$home/dist" .
wheel=$(echo "$home"/dist/*.whl)
pip install --quiet "$wheel[test]"
auditwheel show "$wheel" >"$home/platform"
grep -q '"manylinux_2_17_' "$home/platform" || { cat "$home/platform"; exit 1; }
ruff check --quiet --no-cache ../..
mypy
pip install --quiet --requirement ../../examples/stripe/requirements.txt types-waitress
mypy --strict ../../examples/stripe/*.py
pytest -q -p no:cacheprovider
