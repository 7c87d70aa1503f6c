"""This SDK for the conformance suite, sdk/conformance."""

import json
import sys
import time

import muster

client = None
kinds = []


def open_client(directory, licenseKey, vendorKey, modules="", chargeWay="", **others):
    global client
    client = muster.Client(
        directory=directory, license_key=licenseKey, vendor_key=vendorKey, modules=modules.split(","), charge_way=chargeWay, **others)


def load():
    began = time.perf_counter()
    muster.version()
    return {"microseconds": round((time.perf_counter() - began) * 1e6)}


def time_adds(module, count):
    times = []
    for _ in range(count):
        began = time.perf_counter_ns()
        client.add(module)
        times.append(time.perf_counter_ns() - began)
    return {"nanoseconds": sorted(times)[count // 2]}


def valid():
    reason = client.reason
    return {"valid": int(client.valid), **({"reason": reason.code.name} if reason else {})}


def start():
    client.on_event(lambda event: kinds.append(event.kind.value))
    client.start()


def add_often(module, count):
    with client.adder() as adder:
        for _ in range(count):
            adder.add(module)


operations = {
    "load": load,
    "time": time_adds,
    "sdk": lambda: {"name": "Python", "processes": 0, "version": 2},
    "open": open_client,
    "checkIn": lambda: client.check_in() and None,
    "valid": valid,
    "start": start,
    "events": lambda: {"events": ",".join(kinds.pop(0) for _ in range(len(kinds)))},
    "addCode": lambda module, code: {"counted": int(client.add_code(module, code))},
    "adder": add_often,
    "add": lambda module, count: client.add(module, count),
    "send": lambda **_: client.send(),
    "release": lambda: client.release(),
    "close": lambda: client.close(timeout=0),
}

for line in sys.stdin:
    question = json.loads(line)
    try:
        answer = operations[question.pop("op")](**question) or {}
    except muster.MusterError as error:
        answer = {"error": error.code.name, "item": error.item, "text": str(error)}
    print(json.dumps(answer), flush=True)
