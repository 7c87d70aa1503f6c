"""This SDK for the conformance suite, sdk/conformance."""

import json
import signal
import sys
import threading
import time
from datetime import datetime, timezone

import muster

client = None
features = {}  # the open ones of each module; the newest comes last
kinds, heard, signals, adders = [], [], [], []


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


def valid(holder):
    reason = holder.reason
    return {"valid": int(holder.valid), **({"reason": reason.code.name, "text": str(reason)} if reason else {})}


def start():
    client.on_event(lambda event: kinds.append(event.kind.value))
    client.start()


def launch(
    directory, vendorKey, product, version, licenseKey="", modules="", waitForSeat=0, handles=0, portal="", user="",
    label=None, keepSeat=0,
):
    global client
    if handles:
        for number in signal.SIGTERM, signal.SIGINT:
            signal.signal(number, lambda number, frame: signals.append(number))
    client = muster.start(
        licenseKey, vendorKey, product, directory=directory, version=version, modules=modules.split(","),
        wait_for_seat=waitForSeat, portal=portal, user=user, label=label, keep_seat=bool(keepSeat))
    client.on_event(lambda e: heard.append(f"{e.kind.value}{f' {e.position}' if e.position else ''}: {e.text}"))


def hold(module, count):
    adders.append(client.adder(3600))
    adders[-1].add(module, count)


def close():
    client.close(timeout=0)
    return {"threads": sum(thread.name.startswith("muster") for thread in threading.enumerate())}


def add_often(module, count):
    with client.adder() as adder:
        for _ in range(count):
            adder.add(module)


def grant():
    g = client.grant
    return {
        "item": f"{g.license_id}/{g.item_id}", "edition": g.edition, "every": g.every,
        "values": ",".join(f"{name}={text}" for name, text in sorted(g.values.items())),
        "activeUntil": int(g.active_until.timestamp()),
        "updatesUntil": int(g.updates_until.timestamp()) if g.updates_until else 0,
        "borrowFor": int(g.borrow_for.total_seconds()) if g.borrow_for else 0,
        "borrowed": int(g.borrowed), "deviceLicense": int(g.device_license),
    }


def figure(uses):
    return -1 if uses is None else uses


def failure(error):
    return {"error": error.code.name, "item": error.item, "text": str(error)}


def wait(seconds):
    global positions, waited
    positions, waited = [], {}

    def run(client, positions, waited):
        try:
            client.check_in(wait_for_seat=seconds, on_position=positions.append)
            waited.update(granted=1)
        except muster.MusterError as error:
            waited.update(failure(error))

    threading.Thread(target=run, args=(client, positions, waited)).start()


operations = {
    "grant": grant,
    "remaining": lambda: {"remaining": figure(client.remaining), "left": figure(client.left)},
    "borrow": lambda until: client.borrow(datetime.fromtimestamp(until, timezone.utc)) and None,
    "wait": wait,
    "waiting": lambda: {"granted": 0, **waited, "positions": ",".join(map(str, positions))},
    "deviceCode": lambda directory, product: {"code": muster.device_code(product, directory=directory).text},
    "ownCode": lambda: {"code": client.device_code().text},
    "load": load,
    "time": time_adds,
    "sdk": lambda: {"name": "Python", "processes": 0, "version": 8, "datagrams": 1, "features": 1},
    "open": open_client,
    "checkIn": lambda: client.check_in() and None,
    "valid": lambda: valid(client),
    "start": start,
    "events": lambda: {"events": ",".join(kinds.pop(0) for _ in range(len(kinds)))},
    "addCode": lambda module, code: {"counted": int(client.add_code(module, code))},
    "adder": add_often,
    "add": lambda module, count: client.add(module, count),
    "send": lambda **_: client.send(),
    "release": lambda: client.release(),
    "close": close,
    "launch": launch,
    "heard": lambda: {"events": "|".join(heard.pop(0) for _ in range(len(heard)))},
    "hold": hold,
    "handled": lambda: {"signals": len(signals)},
    "feature": lambda module: features.setdefault(module, []).append(client.feature(module)),
    "featureValid": lambda module: valid(features[module][-1]),
    "featureAdd": lambda module, count: features[module][-1].add(count),
    "closeFeature": lambda module: features[module].pop().close(),
    "end": lambda: client.close(),
    "exit": sys.exit,
    "throw": lambda: 1 / 0,
}

for line in sys.stdin:
    question = json.loads(line)
    try:
        answer = operations[question.pop("op")](**question) or {}
    except muster.MusterError as error:
        answer = failure(error)
    print(json.dumps(answer), flush=True)
