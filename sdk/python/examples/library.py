"""A licensed library, the package "barcodes". Its customers call init(key), and never see muster."""

import functools
import os
import pathlib
from typing import Optional

import muster

_VENDOR_KEY = pathlib.Path(__file__).with_name("acme.key.pub").read_text()
_key: Optional[str] = None


class LicenseError(Exception):
    """The library has no license. The text says what to do."""


@functools.lru_cache(maxsize=None)
def _client(key: str, process: int) -> muster.Client:  # a forked child needs a client of its own
    return muster.start(key, _VENDOR_KEY, "Reader", version=3, label="")


def init(key: str) -> None:
    global _key
    try:
        _client(key, os.getpid())
    except muster.MusterError as error:
        raise LicenseError(str(error)) from None
    _key = key


def scan(image: bytes) -> list[str]:
    if _key is None:
        raise LicenseError("there is no license key: call barcodes.init(key) first")
    try:
        client = _client(_key, os.getpid())
        if not client.valid:
            client.check_in()  # it brings a grant, or the reason why there is none
        client.add("QR")  # count before the result is used
    except muster.MusterError as error:
        raise LicenseError(str(error)) from None
    return []  # the codes in the image
