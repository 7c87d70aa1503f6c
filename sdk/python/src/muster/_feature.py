"""A module that a client holds."""

from __future__ import annotations

from types import TracebackType
from typing import Optional, Type

from . import _native
from ._errors import MusterError


class Feature:
    """Holds the seat or the tokens of one module. `Client.feature` makes one; use it in a ``with`` statement."""

    def __init__(self, number: int) -> None:
        self._id = number

    def __enter__(self) -> Feature:
        return self

    def __exit__(
        self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]
    ) -> None:
        self.close()

    @property
    def valid(self) -> bool:
        """Whether the application may use the module now. It does not contact the server."""
        return self.reason is None

    @property
    def reason(self) -> Optional[MusterError]:
        """Why the feature is not valid, as `Client.reason`. None while it is valid."""
        return _native.problem("muster_feature_valid", self._id)

    def add(self, count: int = 1) -> None:
        """Count usage of the module."""
        _native.call("muster_feature_add", self._id, _native.count(count))

    def close(self) -> None:
        """End the feature. The last one of its module gives the seat back. Further calls do nothing."""
        _native.problem("muster_feature_close", self._id)
