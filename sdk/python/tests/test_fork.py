"""Processes that fork: by hand, and by multiprocessing."""

import multiprocessing
import os

import pytest
from muster import Client, Code, MusterError

pytestmark = pytest.mark.skipif(not hasattr(os, "fork"), reason="there is no fork on this system")

worker = None


def begin(options):
    global worker
    worker = Client(**options)
    worker.check_in()


def scan(parent):
    try:
        parent.add("QR")
    except MusterError as error:
        assert error.code is Code.FORKED
    worker.add("QR")
    worker.send()
    return os.getpid()


def test_child_opens_its_own(server, reader):
    with Client(**reader) as client:
        client.check_in()
        client.start()
        child = os.fork()
        if child == 0:
            try:
                begin(reader)
                scan(client)
                os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0
        client.add("QR")
    assert server.uses() == 2


parents = None


def scan_of_pool(_):
    return scan(parents)


def test_multiprocessing(server, reader):
    global parents
    with Client(**reader) as parents:
        parents.check_in()
        with multiprocessing.get_context("fork").Pool(3, begin, [reader]) as pool:
            assert len(pool.map(scan_of_pool, range(30), chunksize=1)) == 30
    assert server.uses() == 30
