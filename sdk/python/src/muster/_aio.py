"""The client for asyncio."""

from __future__ import annotations

import asyncio
import contextlib
from datetime import date, datetime
from types import TracebackType
from typing import TYPE_CHECKING, AsyncGenerator, AsyncIterator, Optional, Type, Union

from ._adder import Adder
from ._client import Client, Grant, State, _begin_start, _started, start
from ._code import DeviceCode
from ._errors import MusterError
from ._events import Event
from ._feature import Feature
from ._options import ClientOptions, StartOptions
from ._wait import Duration, OnPosition

if TYPE_CHECKING:
    from typing_extensions import Unpack


class AsyncClient:
    """A `Client` whose calls that wait for disk or server don't block the event loop.

    >>> async with await muster.start_async(license_key, VENDOR_KEY, "Reader") as client:
    ...     await client.add("QR")

    An application that wants to decide each step uses the constructor. The methods are those of `Client`.
    """

    _options: Optional[ClientOptions] = None  # None: it was started in one call
    _client: Optional[Client] = None

    def __init__(self, **options: Unpack[ClientOptions]) -> None:
        """Take the options of `Client`. The directory is opened by ``async with`` or `open`."""
        self._options = options

    @classmethod
    def _of(cls, client: Client) -> AsyncClient:
        wrapped = cls.__new__(cls)
        wrapped._client = client
        return wrapped

    async def open(self) -> AsyncClient:
        """Open the directory. This does not connect."""
        if (options := self._options) is not None:
            self._client = await asyncio.to_thread(lambda: Client(**options))
        return self

    async def __aenter__(self) -> AsyncClient:
        return await self.open()

    async def __aexit__(
        self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]
    ) -> None:
        await asyncio.to_thread(self._opened.__exit__, kind, error, trace)

    @property
    def _opened(self) -> Client:
        if self._client is None:
            raise RuntimeError("open the client first: async with muster.AsyncClient(...) as client")
        return self._client

    async def check_in(
        self,
        timeout: Optional[float] = None,
        *,
        wait_for_seat: Optional[Duration] = None,
        on_position: OnPosition = None,
    ) -> Grant:
        """``on_position`` runs in the event loop. Cancelling the task ends a wait for a seat."""
        if not wait_for_seat:
            return await asyncio.to_thread(self._opened.check_in, timeout)
        await self._opened._begin_wait(timeout, wait_for_seat, on_position).follow_async()
        return self.grant

    @contextlib.asynccontextmanager
    async def feature(self, module: str) -> AsyncIterator[AsyncFeature]:
        """Hold a module in an ``async with`` block. Cancelling the task ends a wait for a seat."""
        held = Feature(await self._opened._begin_feature(module).follow_async())
        try:
            yield AsyncFeature(held)
        finally:
            await asyncio.to_thread(held.close)

    async def borrow(self, until: Union[datetime, date], timeout: Optional[float] = None) -> Grant:
        return await asyncio.to_thread(self._opened.borrow, until, timeout)

    def device_code(self, portal: str = "") -> DeviceCode:
        return self._opened.device_code(portal)

    @property
    def remaining(self) -> Optional[int]:
        return self._opened.remaining

    async def add(self, module: str = "", count: int = 1) -> None:
        await asyncio.to_thread(self._opened.add, module, count)

    async def add_code(self, module: str, code: Union[str, bytes]) -> bool:
        return await asyncio.to_thread(self._opened.add_code, module, code)

    def adder(self, interval: float = 1.0) -> AsyncAdder:
        return AsyncAdder(self._opened.adder(interval))

    async def send(self, timeout: Optional[float] = None) -> None:
        await asyncio.to_thread(self._opened.send, timeout)

    async def release(self, timeout: Optional[float] = None) -> None:
        await asyncio.to_thread(self._opened.release, timeout)

    async def close(self, timeout: Optional[float] = None) -> None:
        await asyncio.to_thread(self._opened.close, timeout)

    async def events(self) -> AsyncGenerator[Event, None]:
        """Yield each event until the client is closed. The first reader also gets those before it, up to 16."""
        loop = asyncio.get_running_loop()
        queue: asyncio.Queue[Optional[Event]] = asyncio.Queue()

        def put(event: Optional[Event]) -> None:
            with contextlib.suppress(RuntimeError):  # the loop has ended
                loop.call_soon_threadsafe(queue.put_nowait, event)

        remove = self._opened._readers.add(put)
        try:
            while event := await queue.get():
                yield event
        finally:
            remove()

    def start(self) -> None:
        self._opened.start()

    def problem(self) -> Optional[MusterError]:
        return self._opened.problem()

    @property
    def valid(self) -> bool:
        return self._opened.valid

    @property
    def reason(self) -> Optional[MusterError]:
        return self._opened.reason

    @property
    def left(self) -> Optional[int]:
        return self._opened.left

    @property
    def grant(self) -> Grant:
        return self._opened.grant

    @property
    def last_grant(self) -> Optional[Grant]:
        return self._opened.last_grant

    @property
    def state(self) -> State:
        return self._opened.state


class AsyncFeature:
    """A `Feature` for asyncio."""

    def __init__(self, feature: Feature) -> None:
        self._feature = feature

    @property
    def valid(self) -> bool:
        return self._feature.valid

    @property
    def reason(self) -> Optional[MusterError]:
        return self._feature.reason

    async def add(self, count: int = 1) -> None:
        await asyncio.to_thread(self._feature.add, count)


class AsyncAdder:
    """An `Adder` for asyncio. `add` and `add_code` count in memory, so they are not awaited.

    Where the license limits unreported usage they wait for the disk: prefer `AsyncClient.add` there.
    """

    def __init__(self, adder: Adder) -> None:
        self._adder = adder

    async def __aenter__(self) -> AsyncAdder:
        return self

    async def __aexit__(
        self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]
    ) -> None:
        await self.close()

    def add(self, module: str = "", count: int = 1) -> None:
        self._adder.add(module, count)

    def add_code(self, module: str, code: Union[str, bytes]) -> bool:
        return self._adder.add_code(module, code)

    async def flush(self) -> None:
        await asyncio.to_thread(self._adder.flush)

    async def close(self) -> None:
        await asyncio.to_thread(self._adder.close)


async def start_async(license_key: str, vendor_key: str, product: str, **options: Unpack[StartOptions]) -> AsyncClient:
    """License an application in one call, as `start` does. Cancelling the task ends a wait for a seat."""
    if options.get("wait_for_seat"):
        wait = _begin_start(license_key, vendor_key, product, **options)
        return AsyncClient._of(_started(await wait.follow_async(), options.get("on_position")))
    return AsyncClient._of(await asyncio.to_thread(lambda: start(license_key, vendor_key, product, **options)))
