"""Reasons, events, adders and codes. The conformance suite has their rules; here is what is Python's own."""

import asyncio
import queue
from datetime import datetime, timezone

import muster
import pytest
from muster import Client, Code, EventKind, MusterError


def test_what_a_client_knows(server, reader):
    with Client(**{**reader, "license_key": server.ask("credit 5")}) as client:
        assert (client.reason.code, client.last_grant, client.left) == (Code.NO_GRANT, None, None)
        assert str(client.reason) == "nothing was granted yet: check in first"
        grant = client.check_in()
        assert (client.reason, client.last_grant, client.left) == (None, grant, 5)
        expires = datetime(int(server.ask("last-year")) + 1, 1, 1, tzinfo=timezone.utc)
        assert (grant.expires, grant.quota) == (expires, 1000)
        assert grant.grace_until > grant.expires


def test_listeners(reader, caplog):
    events, removed = queue.Queue(), []
    with Client(**reader) as client:
        client.check_in()
        client.on_event(lambda event: 1 / 0)
        client.on_event(removed.append)()
        client.on_event(events.put)
        client.check_in()
        assert events.get(timeout=60).kind is EventKind.RENEWED
    assert not removed and "ZeroDivisionError" in caplog.text


def test_adder(server, reader):
    with Client(**reader) as client:
        client.check_in()
        adder = client.adder(3600)
        adder.add("QR", 2)
        adder.add("QR", 3)
        codes = "ü", "ü".encode(), b"\0", b"\0\0"
        assert [adder.add_code("QR", code) for code in codes] == [True, False, True, True]
        for count in 0, 2**64 + 1:
            with pytest.raises(MusterError) as wrong:
                adder.add("QR", count)
            assert wrong.value.code is Code.BAD_COUNT
        assert client.state.unsent == 0
        adder.flush()
        assert client.state.unsent == 8
        adder.add()
    adder.close()
    assert server.uses() == 9


def test_async(server, tmp_path):
    async def application():
        key = server.ask("credit 2")
        client = await muster.start_async(key, server.vendor_key, "Reader", version=3, directory=tmp_path)
        events = client.events()
        async with client, client.adder() as adder:
            server.ask("suspend")
            assert await client.add_code("", "a") and not adder.add_code("", "a")
            adder.add()
            assert (await events.__anext__()).kind is EventKind.USED_UP
            assert (client.left, client.reason.code) == (0, Code.CREDIT_USED)
            server.ask("resume")
        assert EventKind.USED_UP not in [event.kind async for event in events]
        assert [event async for event in client.events()] == []

    asyncio.run(asyncio.wait_for(application(), 60))
    assert server.uses("few") == 2
