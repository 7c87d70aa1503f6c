"""What the modules for gunicorn, Celery and FastAPI share: one client in each worker process."""

from __future__ import annotations

import logging
import os
import re
import threading
import time
import weakref
from typing import TYPE_CHECKING, Callable, Optional

from ._adder import Adder
from ._client import Client, start
from ._errors import MusterError
from ._events import Event
from ._options import StartOptions

if TYPE_CHECKING:
    from typing_extensions import Unpack

log = logging.getLogger("muster")

# The address of a buyer's page has his activation code. Without this part, it is that of the portal.
_PAGE_PATH = re.compile(r"/c/[0-9A-Z]{5}(-[0-9A-Z]{5}){4}")

_TIMEOUT = 2.0  # seconds that a start tries: Celery ends a worker that takes 4 to begin
_PAUSE = 5.0  # seconds after a failed start, in which requests fail at once


class WorkerLicense:
    """The arguments of `muster.start`, and the client that each process starts from them.

    Make it once, when the application is imported: it starts nothing then, so the process may fork.
    """

    def __init__(
        self,
        license_key: str,
        vendor_key: str,
        product: str,
        *,
        on_event: Optional[Callable[[Event], object]] = None,
        **options: Unpack[StartOptions],
    ) -> None:
        options.setdefault("timeout", _TIMEOUT)
        self._start: Callable[[], Client] = lambda: start(license_key, vendor_key, product, **options)
        self._on_event = on_event
        self._forget()
        licenses.add(self)

    def _forget(self) -> None:
        self._lock = threading.RLock()
        self._client: Optional[Client] = None
        self._adder: Optional[Adder] = None
        self._failure: Optional[tuple[float, MusterError]] = None

    @property
    def client(self) -> Client:
        """The client of this process. It is started if there is none; that raises `MusterError` without a grant."""
        with self._lock:
            if self._client is None:
                self._client = self._start_unless_failed()
                if self._on_event:
                    self._client.on_event(self._on_event)
            return self._client

    def _start_unless_failed(self) -> Client:
        if self._failure and time.monotonic() < self._failure[0]:
            error = self._failure[1]
            raise MusterError(error.code, error.text, error.remedy, error.item)
        try:
            return self._start()
        except MusterError as error:
            log.warning("this worker has no license: %s", _PAGE_PATH.sub("", str(error)))
            self._failure = time.monotonic() + _PAUSE, error
            raise

    @property
    def adder(self) -> Adder:
        """The adder of this process."""
        with self._lock:
            if self._adder is None:
                self._adder = self.client.adder()
            return self._adder

    def require(self) -> Client:
        """Return the client if the application may work now. Otherwise raise the reason, a `MusterError`."""
        client = self.client
        if reason := client.reason:
            raise reason
        return client

    def begin(self) -> None:
        """Start the client if that is possible now. A worker without a license stays up, and tries again."""
        try:
            self.require()
        except MusterError:
            pass  # it was logged, by the start or by the background work

    def end(self) -> None:
        """Send what waits, and close the client of this process."""
        with self._lock:
            if self._client is not None:
                self._client.__exit__(None, None, None)
            self._client = self._adder = None


#: All of this process.
licenses: weakref.WeakSet[WorkerLicense] = weakref.WeakSet()


def _in_child() -> None:
    for each in licenses:
        each._forget()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_in_child)


def refusal(error: MusterError) -> str:
    """What a client of a web service reads. The error's text may name the operator's servers."""
    return f"this service has no valid license ({error.code.name})"
