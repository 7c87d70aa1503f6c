"""An application for a laptop. Without a license key it shows its device code. With one it borrows a seat."""

import os
import pathlib
import sys
from datetime import date, timedelta

import muster

VENDOR_KEY = pathlib.Path("vendor.key.pub").read_text()  # a real application has it built in

license_key = os.environ.get("LICENSE_KEY")  # or a device license
if not license_key:
    code = muster.device_code("Cad", portal="https://licenses.example")
    print(code.text, code.terminal, sep="\n")
    sys.exit()

client = muster.start(
    license_key, VENDOR_KEY, "Cad", version=3, released=date(2026, 3, 1),
    wait_for_seat=timedelta(minutes=10), on_position=lambda position: print(f"position {position} in the queue"),
)
print("cores:", client.grant.values.get("MaxCores", "any"))
if not client.grant.device_license:
    client.borrow(date.today() + timedelta(days=7))
    print("borrowed")
