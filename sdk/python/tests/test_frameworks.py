"""The examples for gunicorn, Celery and FastAPI, in the real frameworks."""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time
import urllib.error
import urllib.request

import pytest

pytestmark = pytest.mark.skipif(not hasattr(os, "fork"), reason="there is no fork on this system")

EXAMPLES = pathlib.Path(__file__).parents[1] / "examples"
GUNICORN = ["gunicorn", "--bind", "127.0.0.1:0", "--config", "python:muster.gunicorn", "web:app"]
UVICORN = ["uvicorn", "--host", "127.0.0.1", "--port", "0", "api:app"]


@contextlib.contextmanager
def running(server, home, command, license_key=None):
    (home / "vendor.key.pub").write_text(server.vendor_key)
    environment = {
        **os.environ, "LICENSE_KEY": license_key or server.license_key, "HOME": str(home), "XDG_STATE_HOME": str(home),
        "PYTHONPATH": os.pathsep.join([str(EXAMPLES), str(home), os.environ.get("PYTHONPATH", "")]),
    }
    with (home / "log").open("w") as log:
        process = subprocess.Popen([sys.executable, "-m", *command], cwd=home, env=environment, stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.terminate()
        process.wait()


def until(home, process, condition):
    """Return what a condition finds in the log of a process, as soon as it does."""
    end = time.monotonic() + 60
    while not (found := condition(log := (home / "log").read_text())):
        assert time.monotonic() < end and process.poll() is None, log
        time.sleep(0.02)
    return found


def poster(home, process):
    """Return a function that posts to a web server, and returns the status and the body."""
    url = until(home, process, lambda log: re.search(r"(http://127\.0\.0\.1:[1-9]\d*) ", log))[1]

    def post():
        try:
            with urllib.request.urlopen(url, b"", timeout=30) as answer:
                return answer.status, answer.read()
        except urllib.error.HTTPError as error:
            return error.code, error.read()

    return post


@pytest.mark.parametrize("command", [[*GUNICORN, "--workers=3"], [*GUNICORN, "--preload", "--threads=2"], UVICORN,
                                     [*GUNICORN, "--worker-class=gevent"]])
def test_web_server_counts(server, tmp_path, command):
    with running(server, tmp_path, command) as process:
        post = poster(tmp_path, process)
        assert [post()[0] for _ in range(10)] == [200] * 10
    assert server.uses() == 10


def test_ignored_settings_are_named(server, tmp_path):
    (tmp_path / "gunicorn.conf.py").write_text("workers = 3\n")
    with running(server, tmp_path, GUNICORN) as process:
        until(tmp_path, process, lambda log: "ignores gunicorn.conf.py" in log)


@pytest.mark.parametrize("command", [GUNICORN, UVICORN])
def test_web_server_without_a_license(server, tmp_path, command):
    """It stays up, serves when it gets a grant, and refuses when its credit is used up."""
    key = server.ask("credit 3")
    server.ask("suspend")
    with running(server, tmp_path, command, key) as process:
        post = poster(tmp_path, process)
        status, body = post()
        assert status == 503 and b"NOT_SERVING" in body
        server.ask("resume")
        until(tmp_path, process, lambda _: post()[0] == 200)
        server.ask("suspend")
        answers = [post() for _ in range(5)]
        assert answers[-1][0] == 503 and b"CREDIT_USED" in answers[-1][1]
        server.ask("resume")
    assert server.uses("few") == 1 + [status for status, _ in answers].count(200)


@pytest.mark.parametrize("pool", ["prefork", "threads", "gevent"])
def test_celery(server, tmp_path, pool):
    (tmp_path / "queue").mkdir()
    (tmp_path / "local.py").write_text(
        "from tasks import app, scan\n"
        "app.conf.update(broker_url='filesystem://', worker_hijack_root_logger=False, worker_prefetch_multiplier=10,"
        " broker_transport_options={'data_folder_in': 'queue', 'data_folder_out': 'queue'})\n"
        "if __name__ == '__main__':\n    for _ in range(10):\n        scan.delay()\n")
    with running(server, tmp_path, ["local"]) as process:
        assert process.wait() == 0, (tmp_path / "log").read_text()
    assert not (tmp_path / "muster").exists(), "a process that only queues has started a client"
    worker = ["celery", "--app", "local", "worker", "--pool", pool, "--concurrency", "2", "--loglevel", "info"]
    with running(server, tmp_path, worker) as process:
        until(tmp_path, process, lambda log: log.count(" succeeded in ") == 10)
    assert server.uses() == 10
