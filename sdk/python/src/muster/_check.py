"""Why an application can't reach its server, or gets no license."""

from __future__ import annotations

import os
from dataclasses import dataclass
from datetime import date
from typing import Iterable, Optional, Union

from . import _native
from ._client import _options
from ._errors import Code


@dataclass(frozen=True)
class Diagnosis:
    """The result of `check`. ``str()`` is its report. It holds no password, so it can go to a help desk."""

    ok: bool  #: an application would be served
    step: str  #: if not, the step that fails, such as "tcp" or "quota"
    code: Code  #: if the server refused, why
    remedy: str  #: what helps with that step
    summary: str  #: the result in one sentence
    report: str  #: all steps of all addresses

    def __str__(self) -> str:
        return self.report


def check(
    license_key: str,
    vendor_key: str = "",
    product: str = "",
    *,
    version: int = 0,
    modules: Iterable[str] = (),
    edition: str = "",
    deployment: str = "",
    charge_way: str = "",
    validation: str = "",
    client_uuid: str = "",
    instances: int = 0,
    timeout: Optional[float] = None,
    released: Union[str, date] = "",
    user: str = "",
    portal: str = "",
    directory: Union[str, "os.PathLike[str]"] = "",
) -> Diagnosis:
    """Test each address of a license key step by step. It takes no seat and counts nothing.

    What is left out fits any license. A failed step is no error. The time-out is in seconds; the default is 10.
    With ``portal``, the license key may be an activation code, or "" for the one that `start` has kept for the product
    and the ``directory``.
    """
    options = _options(
        modules, vendor_key=vendor_key, product=product, version=version, edition=edition, deployment=deployment,
        charge_way=charge_way, validation=validation, client_uuid=client_uuid, instances=instances, released=released,
        user=user, portal=portal, directory=os.fspath(directory),
    )
    d = _native.Diagnosis()
    _native.call("muster_check", _native.text(license_key), options, _native.milliseconds(timeout), d)
    return Diagnosis(bool(d.ok), d.text("step"), Code(d.code), d.text("remedy"), d.text("summary"), d.text("report"))
