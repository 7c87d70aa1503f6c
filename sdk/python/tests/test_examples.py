"""The examples of the manual run."""

import os
import pathlib
import subprocess
import sys

import pytest

EXAMPLES = pathlib.Path(__file__).parents[1] / "examples"


def run(server, home, name, *arguments):
    (home / "vendor.key.pub").write_text(server.vendor_key)
    environment = {**os.environ, "LICENSE_KEY": server.license_key, "XDG_STATE_HOME": str(home)}
    done = subprocess.run([sys.executable, EXAMPLES / name, *arguments], cwd=home, env=environment, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.parametrize("name", ["reader.py", "service.py", "pool.py"])
def test_example(server, tmp_path, name):
    assert run(server, tmp_path, name, "4") == "licensed by 1001/scans\n4 scans counted\n"
    assert server.uses() == 4


def test_camera(server, tmp_path):
    """It closes nothing: the end of the program writes and sends the sums."""
    assert run(server, tmp_path, "camera.py", "a", "a", "b") == "new: a\nnew: b\n"
    assert server.uses() == 3 + 2
