"""A check-in or a start that waits for a seat."""

from __future__ import annotations

import asyncio
import ctypes
import time
from datetime import timedelta
from typing import Any, Callable, Optional, Union

from . import _green, _native

Duration = Union[float, timedelta]  #: a number is seconds
OnPosition = Optional[Callable[[int], object]]

_STEP_MS = 100  # Python handles Ctrl-C between two steps
_GREEN_PAUSE = 0.05  # seconds


def milliseconds(duration: Optional[Duration]) -> int:
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    return _native.milliseconds(seconds or None)


class Wait:
    """The library waits on a thread of its own. Any exception of the code that follows it ends the wait."""

    def __init__(self, on_position: OnPosition, function: str, *arguments: Any) -> None:
        number = ctypes.c_uint64()
        _native.call(function, *arguments, number)
        self._id, self._on_position, self._progress = number.value, on_position, _native.Progress()

    def _granted(self, within_ms: int) -> bool:
        _native.call("muster_wait_next", self._id, within_ms, self._progress)
        if self._progress.position and self._on_position:
            self._on_position(self._progress.position)
        return bool(self._progress.granted)

    def follow(self) -> int:
        """Return when the seat is granted, with the number of a start's client, or of a feature."""
        try:
            green = _green.is_active() and not _green.in_hub()  # then other greenlets run only during the sleep
            while not self._granted(1 if green else _STEP_MS):
                if green:
                    time.sleep(_GREEN_PAUSE)
            return int(self._progress.client)
        finally:
            _native.problem("muster_wait_close", self._id)

    async def follow_async(self) -> int:
        """The same as `follow`, in the event loop. A long wait must not hold a thread of the executor."""
        try:
            while not self._granted(1):
                await asyncio.sleep(_STEP_MS / 1000)
            return int(self._progress.client)
        finally:
            _native.problem("muster_wait_close", self._id)
