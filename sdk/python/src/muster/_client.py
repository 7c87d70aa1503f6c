"""The client of an application."""

from __future__ import annotations

import ctypes
import logging
import os
from dataclasses import dataclass
from datetime import datetime, timezone
from enum import IntEnum
from types import TracebackType
from typing import Any, Callable, Iterable, NoReturn, Optional, Type, Union

from . import _native
from ._adder import Adder
from ._errors import Code, MusterError
from ._events import Event, _Readers

log = logging.getLogger("muster")


class Copied(IntEnum):
    """What to do with a directory that comes from another machine."""

    CONTINUES = 0  #: go on as that device: right after a move
    FAILS = 1  #: raise MusterError with Code.COPIED
    IS_NEW = 2  #: become a new device with a seat of its own


@dataclass(frozen=True)
class Grant:
    """What the application was granted. Times are those of the server's clock."""

    project: str
    license_id: str
    item_id: str
    charge_way: str
    modules: tuple[str, ...]
    issued: datetime
    active_until: datetime
    instances: int
    in_grace: bool  #: the license has expired, and serves its days of grace
    expires: Optional[datetime] = None  #: the license ends here, and its grace begins; None: it has no end
    grace_until: Optional[datetime] = None
    quota: int = 0  #: of the license item, for all devices


@dataclass(frozen=True)
class State:
    """What is known without asking the server."""

    client_uuid: str  #: what the operator's list of devices shows
    now: datetime  #: by the server's clock
    renew_at: Optional[datetime]  #: when to check in again; None: now
    unsent: int  #: uses that the server has not acknowledged yet
    dropped: int  #: uses that reached no server within 30 days
    damaged: str  #: files that were found damaged and set aside; "" is the rule
    left: Optional[int] = None  #: see `Client.left`


class Client:
    """One application on one device. Use it in a ``with`` statement, or call `close`.

    The directory is this application's own, on a local disk. Any number of processes share it.
    Product, version, edition, deployment, modules and charge way have to match an item of
    the license. ``client_uuid="hard-bound"`` derives the device's identity from its hardware.
    ``label`` is what people call the device, such as ``socket.gethostname()``. It goes only to a
    server whose operator has allowed that.
    """

    _id = 0
    _started = False  # by `start`: the client lives until the program ends

    def __init__(
        self,
        *,
        directory: Union[str, "os.PathLike[str]"],
        license_key: str,
        vendor_key: str,
        product: str,
        version: int = 0,
        edition: str = "",
        deployment: str = "",
        modules: Iterable[str] = (),
        charge_way: str = "",
        validation: str = "",
        client_uuid: str = "",
        instances: int = 0,
        copied: Copied = Copied.CONTINUES,
        label: str = "",
    ) -> None:
        """Open the directory. This does not connect."""
        options = _options(
            modules, version=version, directory=os.fspath(directory), license_key=license_key, vendor_key=vendor_key,
            product=product, edition=edition, deployment=deployment, charge_way=charge_way, validation=validation,
            client_uuid=client_uuid, instances=instances, copied=copied, label=label,
        )
        client = ctypes.c_uint64()
        _native.call("muster_open", options, client)
        self._id, self._readers = client.value, _Readers(client.value)

    def __enter__(self) -> "Client":
        return self

    def __exit__(
        self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]
    ) -> None:
        if not self._id:
            return
        try:
            self.close()
        except MusterError as unsent:
            log.warning("usage is kept on disk for the next run: %s", unsent)

    def __reduce__(self) -> NoReturn:  # the copy would close this one
        raise TypeError("a muster.Client can't be copied or pickled: open one in each process")

    def __del__(self) -> None:
        if self._id and not self._started:
            _native.problem("muster_close", self._id, 0)

    def check_in(self, timeout: Optional[float] = None) -> Grant:
        """Ask the server for a grant. Time-outs are in seconds; the default is 10."""
        _native.call("muster_check_in", self._id, _native.milliseconds(timeout))
        return self.grant

    @property
    def valid(self) -> bool:
        """Whether the application may work now. It asks nobody, and works offline."""
        return _native.problem("muster_valid", self._id) is None

    @property
    def reason(self) -> Optional[MusterError]:
        """Why the client is not valid: NO_GRANT, GRANT_OVER, CREDIT_USED or COPIED. None while it is valid."""
        return _native.problem("muster_valid", self._id)

    @property
    def left(self) -> Optional[int]:
        """Uses until the device has to reach the server. None where the license does not limit them."""
        return self.state.left

    def add(self, module: str = "", count: int = 1) -> None:
        """Count usage of a module. It is on disk when this returns, and is counted once."""
        _native.call("muster_add", self._id, _native.text(module), _native.count(count))

    def add_code(self, module: str, code: Union[str, bytes]) -> bool:
        """Count 1 and return True, unless the same code of the module was seen within the last 3 seconds."""
        return _native.add_code("muster_add_code", self._id, module, code)

    def adder(self, interval: float = 1.0) -> Adder:
        """Make an adder, which counts in memory and writes its sums every so many seconds."""
        return Adder(self, interval)

    def on_event(self, listener: Callable[[Event], object]) -> Callable[[], None]:
        """Call a listener with each event, on a thread of this client. Return a function that removes it.

        The first listener also gets the events before it, up to 16. What a listener raises is logged.
        """
        return self._readers.add(lambda event: event and listener(event))

    def send(self, timeout: Optional[float] = None) -> None:
        """Send what was added. Not needed after `start`."""
        _native.call("muster_send", self._id, _native.milliseconds(timeout))

    def start(self) -> None:
        """Renew the grant and send usage in the background from now on. `problem` tells what fails."""
        _native.call("muster_start", self._id)

    def problem(self) -> Optional[MusterError]:
        """Take the oldest problem of the background work that was not read yet. A closed client has none."""
        problem = _native.problem("muster_problem", self._id)
        return None if problem and problem.code in (Code.CLOSED, Code.FORKED) else problem

    def release(self, timeout: Optional[float] = None) -> None:
        """Send what was added, and give the device's seat back."""
        _native.call("muster_release", self._id, _native.milliseconds(timeout))

    def close(self, timeout: Optional[float] = None) -> None:
        """Send for at most this long (default 5 seconds, 0: not at all), and close.

        An error says that usage waits for the next run.
        """
        if not self._id:
            return
        client, self._id = self._id, 0
        sending = 0 if timeout == 0 else _native.milliseconds(5 if timeout is None else timeout)
        _native.call("muster_close", client, sending)

    @property
    def grant(self) -> Grant:
        """The last grant, also one that is over. Without one it raises NO_GRANT; see `last_grant`."""
        g = _native.Grant()
        _native.call("muster_get_grant", self._id, g)
        return Grant(
            g.text("project"), g.text("license_id"), g.text("item_id"), g.text("charge_way"),
            tuple(self._module(i) for i in range(g.modules)), _time(g.issued * 1000), _time(g.active_until * 1000),
            g.instances, bool(g.in_grace), _time(g.expires * 1000) if g.expires else None,
            _time(g.grace_until * 1000) if g.grace_until else None, g.quota,
        )

    @property
    def last_grant(self) -> Optional[Grant]:
        """The same as `grant`, but None where there is none."""
        try:
            return self.grant
        except MusterError as error:
            if error.code is not Code.NO_GRANT:
                raise
            return None

    def _module(self, index: int) -> str:
        name = ctypes.create_string_buffer(256)
        _native.call("muster_module", self._id, index, name, len(name))
        return name.value.decode()

    @property
    def state(self) -> State:
        s = _native.State()
        _native.call("muster_get_state", self._id, s)
        return State(
            s.text("client_uuid"), _time(s.now_ms), _time(s.renew_at_ms) if s.renew_at_ms else None,
            s.unsent, s.dropped, s.text("damaged"), s.left if s.limited else None,
        )


def start(
    license_key: str,
    vendor_key: str,
    product: str,
    *,
    version: int = 0,
    modules: Iterable[str] = (),
    directory: Union[str, "os.PathLike[str]"] = "",
    label: Optional[str] = None,
    quiet: bool = False,
    edition: str = "",
    deployment: str = "",
    charge_way: str = "",
    validation: str = "",
    client_uuid: str = "",
    instances: int = 0,
    copied: Copied = Copied.CONTINUES,
    timeout: Optional[float] = None,
) -> Client:
    """License an application in one call.

    It checks in unless a stored grant is valid, renews and sends in the background, and sends what waits
    when the program ends. The options are those of `Client`, with these defaults: a directory of the user
    for this product and project, and the host name as the label ("" is none). Problems of the background
    work go to the standard error unless ``quiet`` is set, and to `Client.problem`. Without a valid grant it tries
    for ``timeout`` seconds, 10 by default and at most.
    """
    options = _options(
        modules, version=version, directory=os.fspath(directory), edition=edition, deployment=deployment,
        charge_way=charge_way, validation=validation, client_uuid=client_uuid, instances=instances, copied=copied,
        label=label or "", no_label=label == "", quiet=quiet,
    )
    options.start_timeout_ms = _native.milliseconds(timeout)
    number = ctypes.c_uint64()
    _native.call("muster_start_client", *map(_native.text, (license_key, vendor_key, product)), options, number)
    client = Client.__new__(Client)
    client._id, client._started, client._readers = number.value, True, _Readers(number.value)
    return client


def _options(modules: Iterable[str], **fields: Any) -> _native.Options:
    """Check the fields of muster_options, and convert them."""
    if isinstance(modules, str):
        raise TypeError("modules is a list of names")
    types = {field[0]: field[1] for field in _native.Options._fields_}
    for name, value in fields.items():
        if types[name] is ctypes.c_char_p:
            fields[name] = _native.text(value)
        elif not 0 <= value < 2**32:
            raise ValueError(f"{name} is {value}, expected 0 to {2**32 - 1}")
    return _native.Options(modules=_native.text(",".join(modules)), **fields)


def version() -> str:
    """The version of the native library."""
    text: bytes = _native.library().muster_version()
    return text.decode()


def _time(ms: int) -> datetime:
    return datetime.fromtimestamp(ms / 1000, timezone.utc)
