"""The client of an application."""

from __future__ import annotations

import ctypes
import logging
import os
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone
from enum import IntEnum
from types import TracebackType
from typing import Any, Callable, Iterable, Mapping, NoReturn, Optional, Type, Union

from . import _code, _native, _wait
from ._adder import Adder
from ._code import DeviceCode
from ._errors import Code, MusterError
from ._events import Event, _Readers
from ._feature import Feature
from ._wait import Duration, OnPosition

log = logging.getLogger("muster")

_DEFAULT_CLOSE = 5000  # the milliseconds that muster_close takes for its default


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
    edition: str = ""  #: of the license item; "": any
    values: Mapping[str, str] = field(default_factory=dict, hash=False)  #: the vendor's own
    updates_until: Optional[datetime] = None  #: releases of the application from this time on are not covered
    borrow_for: Optional[timedelta] = None  #: for how long a seat can be borrowed; None: it can't
    every: str = ""  #: "month" or "year" if the quota starts again
    borrowed: bool = False  #: the seat is borrowed until active_until
    device_license: bool = False


@dataclass(frozen=True)
class State:
    """What is known without asking the server."""

    client_uuid: str  #: what the operator's list of devices shows
    now: datetime  #: by the server's clock
    renew_at: Optional[datetime]  #: when to check in again; None: now
    unsent: int  #: uses that the server has not acknowledged yet
    damaged: str  #: files that were found damaged and set aside; "" is the rule
    left: Optional[int] = None  #: see `Client.left`


class Client:
    """One application on one device. Use it in a ``with`` statement, or call `close`.

    The directory is this application's own, on a local disk. Any number of processes share it.
    Product, version, edition, deployment, modules and charge way have to match an item of
    the license. ``client_uuid="hard-bound"`` derives the device's identity from its hardware.
    ``label`` is what people call the device, such as ``socket.gethostname()``. It goes only to a
    server whose operator has allowed that. ``released`` is the day of the application's release, for
    licenses with updates until a day. The license key may be a device license, see `device_code`.
    With ``user``, such as ``getpass.getuser()``, the seat belongs to that person, on any machine.
    """

    _id = 0
    _started = False  # by `start`: the client lives until the program ends
    _on_position: OnPosition = None  # that of `start`, for the features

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
        released: Union[str, date] = "",
        user: str = "",
    ) -> None:
        """Open the directory. This does not connect."""
        options = _options(
            modules, version=version, directory=os.fspath(directory), license_key=license_key, vendor_key=vendor_key,
            product=product, edition=edition, deployment=deployment, charge_way=charge_way, validation=validation,
            client_uuid=client_uuid, instances=instances, copied=copied, label=label, released=released, user=user,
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
            _native.library().muster_close(self._id, 0, None)  # a finalizer must not switch greenlets

    def check_in(
        self,
        timeout: Optional[float] = None,
        *,
        wait_for_seat: Optional[Duration] = None,
        on_position: OnPosition = None,
    ) -> Grant:
        """Ask the server for a grant. Time-outs are in seconds; the default is 10.

        While all seats are taken, it waits in the server's queue for at most ``wait_for_seat``, up to a day.
        ``on_position`` gets the position, from 1, when it changes. Ctrl-C and `close` end the wait.
        """
        if wait_for_seat:
            self._begin_wait(timeout, wait_for_seat, on_position).follow()
        else:
            _native.call("muster_check_in", self._id, _native.milliseconds(timeout))
        return self.grant

    def _begin_wait(self, timeout: Optional[float], wait_for_seat: Duration, on_position: OnPosition) -> _wait.Wait:
        times = _wait.milliseconds(wait_for_seat), _native.milliseconds(timeout)
        return _wait.Wait(on_position, "muster_wait_check_in", self._id, *times)

    def feature(self, module: str) -> Feature:
        """Take the seat or the tokens of a module, until the feature or this client is closed.

        >>> with client.feature("CFD"):
        ...     solve()

        It asks with the options of `start`, also ``wait_for_seat``. Blocks of one module share one seat. A module that
        this client's own grant has needs no further seat, and a client holds up to 64 others.
        """
        return Feature(self._begin_feature(module).follow())

    def _begin_feature(self, module: str) -> _wait.Wait:
        return _wait.Wait(self._on_position, "muster_wait_feature", self._id, _native.text(module))

    def borrow(self, until: Union[datetime, date], timeout: Optional[float] = None) -> Grant:
        """Check in for a seat that the device keeps without contact. A date means the end of that day in UTC.

        Only `release` returns the seat earlier. A refusal leaves the grant that the client has.
        """
        if isinstance(until, datetime):
            second = int(until.timestamp())
        else:
            second = int(datetime.combine(until, time(), timezone.utc).timestamp()) + 86400
        _native.call("muster_borrow", self._id, second, _native.milliseconds(timeout))
        return self.grant

    @property
    def remaining(self) -> Optional[int]:
        """Scans or pages that are left of the quota, or of a device license. None where that is not known."""
        uses = ctypes.c_int64()
        _native.call("muster_get_remaining", self._id, uses)
        return None if uses.value < 0 else uses.value

    def device_code(self, portal: str = "") -> DeviceCode:
        """The code for a device license of this client's device. See the function `device_code`."""
        return _code._read("muster_get_device_code", self._id, _native.text(portal))

    @property
    def valid(self) -> bool:
        """Whether the application may work now. It asks nobody, and works offline."""
        return _native.problem("muster_valid", self._id) is None

    @property
    def reason(self) -> Optional[MusterError]:
        """Why the client is not valid: NO_GRANT, GRANT_OVER, CREDIT_USED and others. None while it is valid."""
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

        After `start`, it also gives seats back, as the end of the program does. An error says that usage waits for
        the next run.
        """
        if not self._id:
            return
        client, self._id = self._id, 0
        sending = _DEFAULT_CLOSE if timeout is None else 0 if timeout == 0 else _native.milliseconds(timeout)
        if timeout is not None and sending == _DEFAULT_CLOSE:
            sending += 1  # a time that was given is kept in full, also for a server that is away
        try:
            _native.call("muster_close", client, sending)
        finally:
            self._readers.join()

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
            g.text("edition"), dict(self._value(i) for i in range(g.values)),
            _time(g.updates_until * 1000) if g.updates_until else None, timedelta(seconds=g.borrow_seconds) or None,
            g.text("every"), bool(g.borrowed), bool(g.device_license),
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

    def _value(self, index: int) -> tuple[str, str]:
        value = _native.Value()
        _native.call("muster_get_value", self._id, index, value)
        return value.text("name"), value.text("text_")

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
            s.unsent, s.text("damaged"), s.left if s.limited else None,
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
    released: Union[str, date] = "",
    wait_for_seat: Optional[Duration] = None,
    on_position: OnPosition = None,
    portal: str = "",
    user: str = "",
    keep_seat: bool = False,
) -> Client:
    """License an application in one call.

    It checks in unless a stored grant is valid, renews and sends in the background, and sends what waits
    when the program ends. The options are those of `Client`, with these defaults: a directory of the user
    for this product and project, and the host name as the label ("" is none). Problems of the background
    work go to the standard error unless ``quiet`` is set, and to `Client.problem`. Without a valid grant it tries
    for ``timeout`` seconds, 10 by default and at most. Then it waits for a seat as `Client.check_in` does.
    With ``wait_for_seat``, the background work also queues for a seat that it loses: see `EventKind.QUEUED`.

    At its end, the device's last program gives floating and server seats back, unless they are borrowed, or it has
    ``keep_seat``, ``client_uuid`` or ``user``.

    With ``portal``, the address of the vendor's portal for customers, the license key may be a text with an activation
    code, or "" for the code that was entered last. On `Code.BAD_CODE`, ask the user for the code.
    """
    wait = _begin_start(
        license_key, vendor_key, product, version=version, modules=modules, directory=directory, label=label,
        quiet=quiet, edition=edition, deployment=deployment, charge_way=charge_way, validation=validation,
        client_uuid=client_uuid, instances=instances, copied=copied, timeout=timeout, released=released,
        wait_for_seat=wait_for_seat, on_position=on_position, portal=portal, user=user, keep_seat=keep_seat,
    )
    return _started(wait.follow(), on_position)


def _begin_start(
    *keys_and_product: str,
    modules: Iterable[str] = (),
    directory: Union[str, "os.PathLike[str]"] = "",
    label: Optional[str] = None,
    timeout: Optional[float] = None,
    wait_for_seat: Optional[Duration] = None,
    on_position: OnPosition = None,
    **fields: Any,
) -> _wait.Wait:
    options = _options(modules, directory=os.fspath(directory), label=label or "", no_label=label == "", **fields)
    options.start_timeout_ms = _native.milliseconds(timeout)
    options.wait_for_seat_ms = _wait.milliseconds(wait_for_seat)
    return _wait.Wait(on_position, "muster_wait_start", *map(_native.text, keys_and_product), options)


def _started(number: int, on_position: OnPosition) -> Client:
    client = Client.__new__(Client)
    client._id, client._started, client._readers = number, True, _Readers(number)
    client._on_position = on_position
    _native.library().muster_finish_at_signals()
    return client


def device_code(
    product: str,
    *,
    portal: str = "",
    directory: Union[str, "os.PathLike[str]"] = "",
    client_uuid: str = "",
    copied: Copied = Copied.CONTINUES,
) -> DeviceCode:
    """The code for a device license of this machine. It needs no key and no network.

    Give the same directory and client UUID as to `start`. With the address of the vendor's portal, the QR code is
    a link to the page that issues the license. Pass that license to `start` as the license key.
    """
    options = _options((), directory=os.fspath(directory), client_uuid=client_uuid, copied=copied)
    return _code._read("muster_make_device_code", _native.text(product), options, _native.text(portal))


def _options(modules: Iterable[str], **fields: Any) -> _native.Options:
    """Check the fields of muster_options, and convert them."""
    if isinstance(modules, str):
        raise TypeError("modules is a list of names")
    types = {entry[0]: entry[1] for entry in _native.Options._fields_}
    if isinstance(fields.get("released"), date):
        fields["released"] = date.isoformat(fields["released"])
    for name, value in fields.items():
        if name not in types:
            raise TypeError(f"there is no option {name}")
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
