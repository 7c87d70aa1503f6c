"""The reader as a Celery worker: celery --app tasks worker"""

import os
import pathlib

import muster.celery
from celery import Celery

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in

app = Celery("tasks")
licensed = muster.celery.License(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader", version=3)


@app.task(autoretry_for=(muster.MusterError,), retry_backoff=True)
def scan() -> None:
    licensed.require().add("QR")
