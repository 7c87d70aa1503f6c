"""The reader behind gunicorn: gunicorn --config python:muster.gunicorn web:app"""

import os
import pathlib

import muster.gunicorn

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in

licensed = muster.gunicorn.License(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader", version=3)


@licensed.protect
def app(environ, start_response):
    licensed.adder.add("QR")
    start_response("200 OK", [])
    return [b"scanned"]
