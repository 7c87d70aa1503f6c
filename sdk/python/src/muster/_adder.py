"""Counting in memory."""

from __future__ import annotations

import ctypes
from types import TracebackType
from typing import TYPE_CHECKING, NoReturn, Optional, Type, Union

from . import _native
from ._errors import Code

if TYPE_CHECKING:
    from ._client import Client


class Adder:
    """Counts in memory, for programs that count thousands of times a second. `Client.adder` makes one.

    It writes its sums each interval, on `flush` and `close`, before its client is released or closed, and when
    the program ends. A kill loses at most one interval.
    """

    _id = 0

    def __init__(self, client: Client, interval: float) -> None:
        number = ctypes.c_uint64()
        _native.call("muster_adder_open", client._id, _native.milliseconds(interval), number)
        _native.library().muster_finish_at_signals()
        self._client = client  # which closes with its last reference
        self._add = _native.library().muster_adder_add
        self._id = number.value

    def __enter__(self) -> Adder:
        return self

    def __exit__(
        self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]
    ) -> None:
        self.close()

    def __reduce__(self) -> NoReturn:  # the copy would close this one
        raise TypeError("a muster.Adder can't be copied or pickled: make one in each process")

    def __del__(self) -> None:
        if self._id:
            _native.problem("muster_adder_close", self._id)

    def add(self, module: str = "", count: int = 1) -> None:
        """Count usage of a module. Where the license limits unreported usage, it is written at once."""
        name, count = _native.text(module), _native.count(count)
        if self._add(self._id, name, count, None):  # room for an error would cost more than the addition
            _native.call("muster_adder_add", self._id, name, count)

    def add_code(self, module: str, code: Union[str, bytes]) -> bool:
        """The same as `Client.add_code`, in memory. A client and its adders know the same codes."""
        return _native.add_code("muster_adder_add_code", self._id, module, code)

    def flush(self) -> None:
        """Write the sums. When this returns, all that was added before is on disk."""
        _native.call("muster_adder_flush", self._id)

    def close(self) -> None:
        """Write the sums, and end the adder. After an error, the client tries once more when it is closed."""
        adder, self._id = self._id, 0
        problem = _native.problem("muster_adder_close", adder)
        if problem and problem.code not in (Code.CLOSED, Code.FORKED):
            raise problem
