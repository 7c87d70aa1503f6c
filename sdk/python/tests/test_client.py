"""The client with a real server."""

import asyncio
import gc
import threading
from datetime import datetime, timedelta, timezone

import muster
import pytest
from muster import Client, Code, MusterError


def refused(code, call, *arguments, **named):
    with pytest.raises(MusterError) as caught:
        call(*arguments, **named)
    error = caught.value
    assert error.code is code, error
    assert error.text and error.remedy and str(error) == f"{error.text}: {error.remedy}"
    return error


def test_application(server, reader):
    for run in range(2):
        with Client(**reader) as client:
            assert client.valid == (run == 1)  # a grant outlives its run
            if not client.valid:
                client.check_in()
            client.start()
            client.add("QR")
            client.add("QR", 2)
            client.add()
            assert client.problem() is None
    assert server.uses() == 8


def test_what_a_client_knows(server, reader):
    with Client(**reader) as client:
        grant = client.check_in()
        assert (grant.license_id, grant.item_id, grant.charge_way) == ("1001", "scans", "scan")
        assert grant.modules == ("1D", "QR", "PDF417") and not grant.in_grace
        now = datetime.now(timezone.utc)
        assert abs(now - grant.issued) < timedelta(minutes=1) and grant.active_until > now
        client.add("QR", 5)
        state = client.state
        assert (state.unsent, state.damaged) == (5, "") and len(state.client_uuid) == 36
        assert grant.issued < state.renew_at < grant.active_until and abs(now - state.now) < timedelta(minutes=1)


def test_offline(server, reader, caplog):
    with Client(**reader) as client:
        client.check_in()
    server.ask("suspend")
    with Client(**reader) as client:
        assert client.valid
        client.add("QR", 3)
        refused(Code.NOT_SERVING, client.send)
    assert "kept on disk" in caplog.text
    server.ask("resume")
    with Client(**reader) as client:
        client.send()
        assert (client.state.unsent, server.uses()) == (0, 3)


def test_seats(server, reader, tmp_path):
    desk = {**reader, "product": "Desk", "modules": []}
    clients = [Client(**{**desk, "directory": tmp_path / str(n)}) for n in range(3)]
    clients[0].check_in()
    clients[1].check_in()
    assert refused(Code.LIMIT_EXCEEDED, clients[2].check_in).item == "1001/seats"
    clients[0].release()
    refused(Code.NO_GRANT, lambda: clients[0].grant)
    clients[2].check_in()


@pytest.mark.parametrize("count", [0, -1, 2**30 + 1, 2**63, 2**64 + 1, -(2**70)])
def test_bad_counts(reader, count):
    with Client(**reader) as client:
        client.check_in()
        refused(Code.BAD_COUNT, client.add, "QR", count)
        assert client.state.unsent == 0


def test_bad_input(reader, tmp_path):
    for code, change in {
        Code.BAD_OPTION: {"product": ""}, Code.BAD_LICENSE_KEY: {"license_key": "muster1x"},
        Code.BAD_VENDOR_KEY: {"vendor_key": "-"}, Code.BAD_DIRECTORY: {"directory": "/dev/null/x"},
    }.items():
        refused(code, Client, **{**reader, **change})
    for wrong in {"modules": "QR"}, {"product": 3}, {"directory": None}:
        with pytest.raises((TypeError, AttributeError)):
            Client(**{**reader, **wrong})
    with pytest.raises(ValueError):
        Client(**{**reader, "product": "Reader\0"})
    with Client(**{**reader, "directory": tmp_path / "Größe 漢字"}) as client:
        refused(Code.BAD_TIMEOUT, client.check_in, timeout=-1)
        client.check_in()
        for wrong in "1", 1.5, None:
            with pytest.raises(TypeError):
                client.add("QR", wrong)
        refused(Code.NO_SUCH_MODULE, client.add, "Größe")
        client.close()
        refused(Code.CLOSED, client.add, "QR")
        client.close()  # a second time changes nothing
        assert not client.valid


def test_close_sends(server, reader):
    """None is the default time-out, as in all other calls."""
    client = Client(**reader)
    client.check_in()
    client.add("QR", 3)
    client.close(timeout=None)
    assert server.uses() == 3


def test_threads(server, reader):
    with Client(**reader) as client:
        client.check_in()
        work = [threading.Thread(target=lambda: [client.add("QR") for _ in range(5)]) for _ in range(16)]
        for thread in work:
            thread.start()
        for thread in work:
            thread.join()
    assert server.uses() == 80


def test_asyncio(server, reader):
    async def application():
        async with muster.AsyncClient(**reader) as client:
            await client.check_in()
            client.start()
            await asyncio.gather(*(client.add("QR") for _ in range(10)))
            assert client.valid and client.problem() is None and client.grant.item_id == "scans"

    asyncio.run(application())
    assert server.uses() == 10


def test_forgotten_client(reader):
    """One that is not closed gives its place in the directory back when it is collected."""
    for _ in range(10):
        Client(**reader)
        gc.collect()


def test_codes():
    """They have the names of the library."""
    from muster import _native

    names = {code: _native.library().muster_code_name(code).decode() for code in range(-1, 300)}
    assert {code: name for code, name in names.items() if name != "UNKNOWN"} == {int(code): code.name for code in Code}
    assert Code(299).name == "UNKNOWN" and Code(299) == 299
    assert muster.version()
