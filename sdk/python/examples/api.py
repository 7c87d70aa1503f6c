"""The reader with FastAPI: uvicorn api:app"""

import os
import pathlib
from typing import Annotated

import muster.fastapi
from fastapi import Depends, FastAPI

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in

licensed = muster.fastapi.License(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader", version=3)
app = FastAPI(lifespan=licensed.lifespan)


@app.post("/")
async def scan(client: Annotated[muster.AsyncClient, Depends(licensed)]) -> str:
    await client.add("QR")
    return "scanned"
