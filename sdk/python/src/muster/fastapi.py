"""muster for FastAPI: one client in each worker process, as a dependency.

>>> licensed = muster.fastapi.License(license_key, VENDOR_KEY, "Reader")
>>> app = FastAPI(lifespan=licensed.lifespan)
>>> @app.post("/scan")
... async def scan(client: Annotated[muster.AsyncClient, Depends(licensed)]):
...     await client.add("QR")
"""

import asyncio
import contextlib
from typing import AsyncIterator

from fastapi import HTTPException

from . import _workers
from ._aio import AsyncClient
from ._errors import MusterError

__all__ = ["License"]


class License(_workers.WorkerLicense):
    """Takes the arguments of `muster.start`. As a dependency, it gives a valid `muster.AsyncClient`.

    Requests get 503 while the client is not valid, or if they raise `muster.MusterError`.
    """

    @contextlib.asynccontextmanager
    async def lifespan(self, app: object = None) -> AsyncIterator[None]:
        """Start the client with the application, and send what waits at its end. Your own lifespan can enter it."""
        await asyncio.to_thread(self.begin)
        try:
            yield
        finally:
            await asyncio.to_thread(self.end)

    async def __call__(self) -> AsyncIterator[AsyncClient]:
        try:
            yield AsyncClient._of(await asyncio.to_thread(self.require))
        except MusterError as error:
            raise HTTPException(503, _workers.refusal(error)) from error
