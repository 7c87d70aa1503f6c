"""muster.start in programs of their own, which close nothing."""

import os
import pathlib
import subprocess
import sys

EXAMPLES = pathlib.Path(__file__).parents[1] / "examples"


def run(server, home, lines):
    """Run lines in which begin() starts a client."""
    program = (
        "import os, sys, muster\n"
        f"begin = lambda **options: muster.start({server.license_key!r}, {server.vendor_key!r},"
        " 'Reader', version=3, **options)\n"
    )
    environment = {"HOME": str(home), "PYTHONPATH": str(home), "LICENSE_KEY": server.license_key}
    command = [sys.executable, "-c", program + lines]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return done


def test_forgotten_clients_send_at_the_end(server, tmp_path):
    assert run(server, tmp_path, "begin().add('QR', 1)\nbegin().add('QR', 2)").stderr == ""
    assert server.uses() == 3
    assert len(os.listdir(tmp_path / ".local/state/muster")) == 1


def test_python_sends_by_itself(server, tmp_path):
    """Windows has no exit handler of the library. os._exit leaves that one out."""
    run(server, tmp_path, "import atexit\natexit.register(os._exit, 0)\nbegin().add('QR', 2)")
    assert server.uses() == 2


def test_child_starts_its_own(server, tmp_path):
    run(server, tmp_path, """
begin().add('QR', 1)
if os.fork() == 0:
    begin().add('QR', 2)
else:
    assert os.wait()[1] == 0
""")
    assert server.uses() == 3


def test_unsent_usage_is_reported_unless_quiet(server, tmp_path):
    run(server, tmp_path, "begin()")
    server.ask("suspend")
    assert run(server, tmp_path, "begin().add('QR')").stderr.count("usage is kept on disk") == 1
    assert run(server, tmp_path, "begin(quiet=True).add('QR')").stderr == ""


def test_library(server, tmp_path):
    """The library of the manual, as its customer sees it."""
    (tmp_path / "barcodes").mkdir()
    (tmp_path / "barcodes/__init__.py").write_text((EXAMPLES / "library.py").read_text())
    (tmp_path / "barcodes/acme.key.pub").write_text(server.vendor_key)
    done = run(server, tmp_path, """
import barcodes
for call in lambda: barcodes.scan(b''), lambda: barcodes.init('nonsense'):
    try:
        call()
    except barcodes.LicenseError as error:
        print(error)
for _ in range(2):
    barcodes.init(os.environ['LICENSE_KEY'])
barcodes.scan(b'')
if os.fork() == 0:
    barcodes.scan(b'')
else:
    assert os.wait()[1] == 0
""")
    assert "call barcodes.init" in done.stdout and "license key" in done.stdout.splitlines()[1]
    assert server.uses() == 2
