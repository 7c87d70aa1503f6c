"""What the loader says on Alpine. TestPlatformMusl of cmd/libmuster holds these words against the real musl."""

import ctypes
from unittest import mock

import pytest
from muster import _native


def test_musl_refuses():
    refusal = OSError("Error relocating /lib.so: free: initial-exec TLS resolves to dynamic definition in /lib.so")
    with mock.patch.object(ctypes, "CDLL", side_effect=refusal), pytest.raises(OSError, match="LD_PRELOAD=/lib.so"):
        _native.load("/lib.so")


def test_other_errors_stay(tmp_path):
    with pytest.raises(OSError, match="No such file"):
        _native.load(str(tmp_path / "missing.so"))
