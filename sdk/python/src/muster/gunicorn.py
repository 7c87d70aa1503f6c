"""muster for WSGI applications in gunicorn: one client in each worker, with or without ``--preload``.

>>> licensed = muster.gunicorn.License(license_key, VENDOR_KEY, "Reader")
>>> app = licensed.protect(app)

Import the two hooks in ``gunicorn.conf.py``: ``from muster.gunicorn import post_worker_init, worker_exit``.
Without such a file, start gunicorn with ``--config python:muster.gunicorn``.
"""

from __future__ import annotations

import os
import sys
from typing import TYPE_CHECKING, Iterable

from . import _workers
from ._errors import MusterError

if TYPE_CHECKING:
    from _typeshed.wsgi import StartResponse, WSGIApplication, WSGIEnvironment

__all__ = ["License", "post_worker_init", "worker_exit"]


class License(_workers.WorkerLicense):
    """Takes the arguments of `muster.start`. Requests count by ``client`` or ``adder``."""

    def protect(self, app: WSGIApplication) -> WSGIApplication:
        """Wrap an application. Requests get 503 while the client is not valid, or if they raise `MusterError`."""

        def protected(environ: WSGIEnvironment, start_response: StartResponse) -> Iterable[bytes]:
            try:
                self.require()
                return app(environ, start_response)
            except MusterError as error:
                start_response("503 Service Unavailable", [("Content-Type", "text/plain")], sys.exc_info())
                return [_workers.refusal(error).encode()]

        return protected


def post_worker_init(worker: object) -> None:
    """gunicorn's hook after a worker has loaded the application: start its clients."""
    config = getattr(getattr(worker, "cfg", None), "config", None)
    if config == "python:muster.gunicorn" and os.path.exists("gunicorn.conf.py"):
        _workers.log.warning(
            "gunicorn ignores gunicorn.conf.py because of --config %s: drop that option, and import "
            "post_worker_init and worker_exit from muster.gunicorn in the file", config)
    for each in list(_workers.licenses):
        each.begin()


def worker_exit(server: object, worker: object) -> None:
    """gunicorn's hook at the end of a worker: send what waits."""
    for each in list(_workers.licenses):
        each.end()
