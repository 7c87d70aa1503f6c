"""Events, and the thread that reads them from the library."""

from __future__ import annotations

import logging
import threading
import time
from dataclasses import dataclass
from enum import Enum
from typing import Callable, Optional

from . import _green, _native

log = logging.getLogger("muster")

_DAY_MS = 86_400_000
_GREEN_PAUSE = 0.2  # seconds between two looks of a greenlet
_END_MAX = 5.0  # seconds that closing waits for a listener


class EventKind(str, Enum):
    """What has happened. Each kind comes once when its condition begins, also without a server."""

    RENEWED = "renewed"  #: a check-in has replaced an earlier grant, or brought one after a loss
    IN_GRACE = "in-grace"  #: the license has expired, and serves its days of grace
    ENDED = "ended"  #: the grant's time is over, or the device has lost its seat
    USED_UP = "used-up"  #: the device's credit or the license's quota is used up
    QUEUED = "queued"  #: the background work waits for a lost seat; it comes with each new position


@dataclass(frozen=True)
class Event:
    """A change of the license that an application may want to show."""

    kind: EventKind
    text: str  #: a sentence for people
    position: int = 0  #: of QUEUED, from 1


#: Gets each event, and None when the client is closed.
_Reader = Callable[[Optional[Event]], object]


class _Readers:
    """Those of one client. Their thread begins with the first, and ends when the client is closed."""

    def __init__(self, client: int) -> None:
        self._client = client
        self._lock = threading.Lock()
        self._all: list[_Reader] = []
        self._ended = False
        self._thread: Optional[threading.Thread] = None

    def add(self, reader: _Reader) -> Callable[[], None]:
        """Return a function that removes the reader."""
        with self._lock:
            self._all.append(reader)
            ended, begun = self._ended, self._thread is not None
            thread = self._thread or threading.Thread(target=self._run, name="muster events", daemon=True)
            self._thread = thread
        if ended:
            reader(None)
        if not begun:
            thread.start()
        return lambda: self._remove(reader)

    def join(self) -> None:
        """Wait for the end of the thread, after the client was closed."""
        thread = self._thread
        if thread and thread.is_alive() and thread is not threading.current_thread() and not _green.in_hub():
            thread.join(_END_MAX)

    def _remove(self, reader: _Reader) -> None:
        with self._lock:
            self._all = [other for other in self._all if other is not reader]

    def _run(self) -> None:
        event = _native.Event()
        kinds = {kind.value: kind for kind in EventKind}
        green = _green.is_active()  # then this is no thread, and a long call would stop the whole process
        while _native.problem("muster_next_event", self._client, 1 if green else _DAY_MS, event) is None:
            if kind := kinds.get(event.text("name")):
                self._tell(Event(kind, event.text("text_"), event.position))
            elif green:
                time.sleep(_GREEN_PAUSE)
        self._tell(None)

    def _tell(self, event: Optional[Event]) -> None:
        with self._lock:
            readers, self._ended = list(self._all), event is None
        for reader in readers:
            try:
                reader(event)
            except Exception:
                log.exception("a listener for muster's events failed")
