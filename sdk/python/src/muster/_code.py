"""The code for which a machine without a server gets its device license."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from . import _native


@dataclass(frozen=True)
class DeviceCode:
    """What a person enters or scans to get a device license. ``str()`` is its text."""

    text: str  #: the code, in nine groups of five
    content: str  #: what the QR code holds
    svg: str = field(repr=False)  #: the QR code as a picture
    terminal: str = field(repr=False)  #: the QR code in lines, for light text on a dark background

    def __str__(self) -> str:
        return self.text


def _read(function: str, *arguments: Any) -> DeviceCode:
    code = _native.DeviceCode()
    _native.call(function, *arguments, code)
    return DeviceCode(code.text("text_"), code.text("content"), code.text("svg"), code.text("terminal"))
