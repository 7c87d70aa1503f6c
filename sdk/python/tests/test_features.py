"""Features in Python's own forms. The conformance suite tests their rules."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
from test_examples import run

import muster


@pytest.fixture
def cad(server, tmp_path):
    """The options for a pool in which only one device can solve."""
    server.license_key = server.ask("item pool Cad concurrent-instance 12; Tokens: none=2, CFD=8")
    return {
        "directory": tmp_path / "data", "license_key": server.license_key, "vendor_key": server.vendor_key,
        "product": "Cad", "version": 3,
    }


def test_example(server, cad, tmp_path):
    for home in "a", "b":  # the second device needs the tokens of the first
        (tmp_path / home).mkdir()
        assert run(server, tmp_path / home, "solver.py") == "solving\n"


def test_threads_and_an_exception(cad, tmp_path):
    def solve(_):
        with client.feature("CFD") as outer, client.feature("CFD") as inner:
            return outer.valid and inner.valid

    with muster.start(**cad) as client, muster.start(**{**cad, "directory": tmp_path / "other"}) as other:
        with ThreadPoolExecutor(8) as threads:
            assert all(threads.map(solve, range(40)))
        with pytest.raises(ZeroDivisionError), client.feature("CFD") as cfd:
            cfd.add(1 // 0)
        assert cfd.reason.code is muster.Code.CLOSED
        with other.feature("CFD") as cfd:
            assert cfd.valid


def test_ctrl_c_ends_a_wait(cad, tmp_path):
    def interrupt(position):
        raise KeyboardInterrupt

    waiting = {**cad, "directory": tmp_path / "other", "wait_for_seat": 600, "on_position": interrupt}
    with muster.start(**cad) as client, muster.start(**waiting) as other, client.feature("CFD"):
        with pytest.raises(KeyboardInterrupt):
            other.feature("CFD")


def test_asyncio(server, cad):
    async def solve():
        async with await muster.start_async(**cad) as client:
            async with client.feature("CFD") as cfd:
                await cfd.add(3)
                assert cfd.valid
            assert not cfd.valid

    asyncio.run(solve())
    assert server.uses("pool") == 3
