"""muster for Celery: one client in each worker process, with every kind of pool.

>>> licensed = muster.celery.License(license_key, VENDOR_KEY, "Reader")
>>> @app.task(autoretry_for=(muster.MusterError,), retry_backoff=True)
... def scan():
...     licensed.require().add("QR")

A process that only queues tasks starts no client, and takes no seat.
"""

from __future__ import annotations

from celery import signals  # type: ignore[import-untyped]

from . import _workers

__all__ = ["License"]


class License(_workers.WorkerLicense):
    """Takes the arguments of `muster.start`. Tasks call ``require``, and count by its result or by ``adder``."""


def _begin(**_: object) -> None:
    for each in list(_workers.licenses):
        each.begin()


def _end(**_: object) -> None:
    for each in list(_workers.licenses):
        each.end()


signals.worker_process_init.connect(_begin)
signals.worker_process_shutdown.connect(_end)  # children of the prefork pool run no exit handlers
signals.worker_shutdown.connect(_end)  # the other pools run tasks in the main process
