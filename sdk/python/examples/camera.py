"""A reader for a camera: it counts each frame, and each code once. Each argument is the code in a frame."""

import os
import pathlib
import sys

import muster

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in

client = muster.start(os.environ["LICENSE_KEY"], VENDOR_KEY, "Reader", version=3)
client.on_event(lambda event: print(event.text, file=sys.stderr))
adder = client.adder()
for code in sys.argv[1:]:
    if reason := client.reason:
        sys.exit(f"camera: {reason}")
    adder.add("1D")
    if adder.add_code("QR", code):
        print(f"new: {code}")
