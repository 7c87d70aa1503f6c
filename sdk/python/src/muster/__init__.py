"""License an application with a muster server.

>>> client = muster.start(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader")
>>> client.add("QR")  # on disk when it returns, counted once

An application that wants to decide each step makes a `Client` instead.

Every method may be called from every thread. `AsyncClient` is the same for asyncio.

A process that was forked can't use a client of its parent: calls raise `MusterError` with
`Code.FORKED`. Open a client in the child instead, as in gunicorn's ``post_fork`` or in the
initializer of a multiprocessing pool. The library is loaded with the first client, so a
parent that only imports this module costs its children nothing.
"""

from ._aio import AsyncClient
from ._check import Diagnosis, check
from ._client import Client, Copied, Grant, State, start, version
from ._errors import Code, MusterError

__all__ = [
    "AsyncClient", "Client", "Code", "Copied", "Diagnosis", "Grant", "MusterError", "State",
    "check", "start", "version",
]
