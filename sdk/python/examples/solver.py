"""An application with an add-on: it holds the module CFD only while it solves."""

import os
import pathlib

import muster

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in

client = muster.start(os.environ["LICENSE_KEY"], VENDOR_KEY, "Cad", version=3)
with client.feature("CFD") as cfd:
    print(cfd.reason or "solving")
