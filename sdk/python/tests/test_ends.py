"""The ends of a program that the conformance suite does not have, and greenlets."""

import os
import signal
import subprocess
import sys

import pytest

pytestmark = pytest.mark.skipif(os.name != "posix", reason="there are no signals on this system")

START = """
import os, signal, sys, threading, time, muster
def start(**options):
    options = {"product": "Reader", "directory": "data", **options}
    return muster.start(sys.argv[1], sys.argv[2], version=3, **options)
def count():
    global adder
    adder = start().adder(3600)
    adder.add("QR", 7)
"""


def run(server, home, code, *before, key=None, head=""):
    command = [*before, sys.executable, "-c", head + START + code, key or server.license_key, server.vendor_key]
    return subprocess.run(command, cwd=home, capture_output=True, text=True, timeout=120, check=False)


def test_started_in_a_thread(server, tmp_path):
    """Python sets handlers only in the main thread."""
    done = run(server, tmp_path, """
thread = threading.Thread(target=count)
thread.start(), thread.join()
os.kill(os.getpid(), signal.SIGTERM), time.sleep(60)
""")
    assert (done.returncode, server.uses()) == (-signal.SIGTERM, 7), done.stderr


def test_later_handler_gets_the_signal(server, tmp_path):
    done = run(server, tmp_path, """
count()
assert signal.signal(signal.SIGTERM, lambda *_: sys.exit(5)) == signal.SIG_DFL
os.kill(os.getpid(), signal.SIGTERM), time.sleep(60)
""")
    assert (done.returncode, server.uses()) == (5, 7), done.stderr


def test_ignored_signal_stays_ignored(server, tmp_path):
    done = run(server, tmp_path, "count(), os.kill(os.getpid(), signal.SIGHUP)", "nohup")
    assert (done.returncode, server.uses()) == (0, 7), done.stderr


def test_signal_to_a_forked_child(server, tmp_path):
    """It sends for the child's own client, and leaves the parent's background work alone."""
    done = run(server, tmp_path, """
count()
for own in False, True:
    if (child := os.fork()) == 0:
        if own:
            start(directory="child").add("QR", 100)
        os.kill(os.getpid(), signal.SIGTERM), time.sleep(60)
    assert os.waitpid(child, 0)[1] == signal.SIGTERM
os._exit(0)
""")
    assert (done.returncode, server.uses()) == (0, 100), done.stderr


def test_first_process_of_a_container(server, tmp_path):
    """The default action of a signal does not end that process."""
    container = ["unshare", "--pid", "--fork", "--map-root-user"]
    if subprocess.run(["sh", "-c", " ".join([*container, "true"])], capture_output=True, check=False).returncode:
        pytest.skip("this user can't make a namespace for process ids")
    done = run(server, tmp_path, "count(), os.kill(1, signal.SIGTERM), time.sleep(60)", *container)
    assert (done.returncode, server.uses()) == (128 + signal.SIGTERM, 7), done.stderr


GEVENT = "import gevent.monkey; gevent.monkey.patch_all()\n"


def test_greenlets_run_beside_a_listener_and_a_wait(server, tmp_path):
    key = server.ask("item cad Cad concurrent-device 1; OveruseBudget: 0; Tolerance: 0")
    done = run(server, tmp_path, """
import gevent.event
holder, renewed, queued = start(product="Cad"), gevent.event.Event(), gevent.event.Event()
holder.on_event(lambda event: renewed.set())
holder.check_in(), renewed.wait()
waiter = gevent.spawn(start, product="Cad", directory="b", wait_for_seat=600, on_position=lambda _: queued.set())
queued.wait(), holder.release()
assert waiter.get().valid
holder.close()
assert not [thread for thread in threading.enumerate() if thread.name.startswith("muster")]
""", key=key, head=GEVENT)
    assert done.returncode == 0, done.stderr


def test_greenlets_run_during_a_call(server, tmp_path):
    done = run(server, tmp_path, """
client = start()
ticker = gevent.spawn(lambda: None)
client.check_in()
assert ticker.ready()
client.on_event(lambda event: None)
client.add("QR", 7)
gevent.get_hub().loop.run_callback(client.close)  # as a signal handler does
gevent.sleep(0)
""", head=GEVENT)
    assert (done.returncode, done.stderr, server.uses()) == (0, "", 7)
