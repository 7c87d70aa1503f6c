"""The reader as an asyncio service."""

import asyncio
import os
import pathlib
import sys

import muster

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in


async def show_events(client: muster.AsyncClient) -> None:
    async for event in client.events():  # until the client is closed
        print(event.text, file=sys.stderr)


async def main() -> None:
    async with await muster.start_async(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader", version=3) as client:
        showing = asyncio.create_task(show_events(client))
        print(f"licensed by {client.grant.license_id}/{client.grant.item_id}")
        await asyncio.gather(*(client.add("QR") for _ in range(int(sys.argv[1]))))
    await showing
    print(f"{sys.argv[1]} scans counted")


asyncio.run(main())
