"""The keyword arguments of `Client` and `start`, for functions that pass them on."""

from __future__ import annotations

import os
from datetime import date
from typing import Iterable, Optional, TypedDict, Union

from ._client import Copied
from ._wait import Duration, OnPosition


class _Asked(TypedDict, total=False):
    version: int
    edition: str
    deployment: str
    modules: Iterable[str]
    charge_way: str
    validation: str
    client_uuid: str
    instances: int
    copied: Copied
    released: Union[str, date]
    user: str


class _Required(TypedDict):
    directory: Union[str, os.PathLike[str]]
    license_key: str
    vendor_key: str
    product: str


class ClientOptions(_Required, _Asked, total=False):
    """The arguments of `Client`."""

    label: str


class StartOptions(_Asked, total=False):
    """The keyword arguments of `start`."""

    directory: Union[str, os.PathLike[str]]
    label: Optional[str]
    quiet: bool
    timeout: Optional[float]
    wait_for_seat: Optional[Duration]
    on_position: OnPosition
    portal: str
    keep_seat: bool
