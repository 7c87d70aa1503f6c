"""License an application with a muster server.

>>> client = muster.start(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader")
>>> client.add("QR")  # on disk when it returns, counted once

An application that wants to decide each step makes a `Client` instead.

Every method may be called from every thread. `AsyncClient` is the same for asyncio.

A process that was forked can't use a client of its parent: calls raise `MusterError` with
`Code.FORKED`. Open a client in the child instead, as in the initializer of a multiprocessing
pool. The modules `muster.gunicorn`, `muster.celery` and `muster.fastapi` do that for their
workers. The library is loaded with the first client, so a parent that only imports this
module costs its children nothing.
"""

from ._adder import Adder
from ._aio import AsyncAdder, AsyncClient, AsyncFeature, start_async
from ._check import Diagnosis, check
from ._client import Client, Copied, Grant, State, device_code, start, version
from ._code import DeviceCode
from ._errors import Code, MusterError
from ._events import Event, EventKind
from ._feature import Feature
from ._options import ClientOptions, StartOptions

__all__ = [
    "Adder", "AsyncAdder", "AsyncClient", "AsyncFeature", "Client", "ClientOptions", "Code", "Copied", "DeviceCode",
    "Diagnosis", "Event", "EventKind", "Feature", "Grant", "MusterError", "StartOptions", "State", "check",
    "device_code", "start", "start_async", "version",
]
