"""Waiting, borrowing and device licenses in Python's own forms. The conformance suite tests their rules."""

import asyncio
from datetime import date, datetime, timedelta, timezone

import pytest

import muster
from test_examples import run


@pytest.fixture
def cad(server, tmp_path):
    """The options for an item with one seat."""
    terms = "OveruseBudget: 0; Borrow: 14d; Values: MaxCores=16"
    server.license_key = server.ask(f"item cad Cad concurrent-device 1; {terms}")
    return {
        "directory": tmp_path / "data", "license_key": server.license_key, "vendor_key": server.vendor_key,
        "product": "Cad", "version": 3,
    }


@pytest.fixture
def holder(cad, tmp_path):
    with muster.Client(**{**cad, "directory": tmp_path / "holder"}) as client:
        client.check_in()
        yield client


def test_example(server, cad, tmp_path):
    assert run(server, tmp_path, "travel.py") == "cores: 16\nborrowed\n"
    server.license_key = ""
    code = run(server, tmp_path, "travel.py").split()[0]
    server.license_key = server.ask(f"device cad {code}")
    assert run(server, tmp_path, "travel.py") == "cores: 16\n"
    assert muster.check(server.license_key, server.vendor_key).ok
    assert muster.check(server.license_key, server.vendor_key, "Other").step == "license"


def test_a_date_is_borrowed_to_its_end(holder):
    day = date.today() + timedelta(days=3)
    grant = holder.borrow(day)
    assert grant.active_until == datetime(day.year, day.month, day.day, tzinfo=timezone.utc) + timedelta(days=1)
    assert (grant.borrowed, grant.borrow_for, holder.remaining) == (True, timedelta(days=14), None)
    assert grant in {holder.grant}


def test_ctrl_c_ends_a_wait(cad, holder):
    def interrupt(position):
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        muster.start(**cad, wait_for_seat=600, on_position=interrupt)
    with muster.start(**cad, wait_for_seat=600, on_position=lambda _: holder.release()) as client:
        assert client.valid


def test_waiting_in_asyncio(cad, holder):
    async def main():
        queued = asyncio.Event()
        starting = asyncio.create_task(muster.start_async(**cad, wait_for_seat=600, on_position=lambda _: queued.set()))
        await queued.wait()
        starting.cancel()
        with pytest.raises(asyncio.CancelledError):
            await starting
        async with muster.AsyncClient(**cad) as client:
            grant = await client.check_in(wait_for_seat=timedelta(minutes=10), on_position=lambda _: holder.release())
            assert grant.values == {"MaxCores": "16"}

    asyncio.run(main())


def test_device_code(cad):
    code = muster.device_code("Cad", directory=cad["directory"], portal="https://acme.example")
    assert code.content == f"https://acme.example/device?code={code}"
    assert code.svg.startswith("<svg") and code.svg.endswith("</svg>") and "█" in code.terminal
    with muster.Client(**cad) as client:
        assert client.device_code("https://acme.example") == code
    with pytest.raises(muster.MusterError, match="license key of a server, or a device license"):
        muster.Client(**{**cad, "license_key": ""})


def test_check_takes_an_activation_code(tmp_path) -> None:
    with pytest.raises(muster.MusterError) as raised:
        muster.check("", portal="http://127.0.0.1:1", directory=tmp_path)  # without a code, the portal is not asked
    assert raised.value.code == muster.Code.BAD_CODE
