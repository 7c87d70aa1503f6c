#!/usr/bin/env python3
"""Tells muster's activation server of a shop's sales, renewals and refunds.

Call it from your shop, with MUSTER_VENDOR_URL and MUSTER_VENDOR_TOKEN in the environment:

    paid_order.py ORDER NAME MAIL TEMPLATE QUOTA [CUSTOMER]   a product of an order is paid
    paid_order.py --renew ORDER PAYMENT MONTHS [TEMPLATE]     a further payment for it
    paid_order.py --refund ORDER [TEMPLATE]                   its money went back
    paid_order.py --facts <facts.json                         the present facts of a sale

QUOTA replaces the template's own quota. For a number of copies, write 1x, 2x and so on.
TEMPLATE chooses one product of an order; a refund without it is for all.
CUSTOMER is the customer's number in your shop: all orders with it belong to one customer.
Without it, the customer is found by NAME and MAIL together, or made.

A sale prints the customer's link, which contains the activation code. Its warnings go to
standard error. Each call may be repeated, for example after a timeout: it takes effect once.
It needs Python alone.
"""

from __future__ import annotations

import hashlib
import json
import os
import random
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any, Dict

Json = Dict[str, Any]


def call(method: str, path: str, body: Json | None = None, once: str = "") -> Json:
    """Makes a request; raises RuntimeError with the server's reason.

    A change with the same text in `once` takes effect once within 7 days.
    """
    headers = {"Authorization": "Bearer " + os.environ["MUSTER_VENDOR_TOKEN"]}
    if body is not None:
        headers["Content-Type"] = "application/json"
    if once:
        headers["Idempotency-Key"] = once
    data = None if body is None else json.dumps(body).encode()
    url = os.environ["MUSTER_VENDOR_URL"] + "/api/v1/" + path
    return send(urllib.request.Request(url, data, headers, method=method))


def send(request: urllib.request.Request) -> Json:
    """Repeats a request for up to a minute while the server is busy. That refusal has changed nothing."""
    deadline = time.monotonic() + 60
    while True:
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                found: Json = json.load(answer)
                return found
        except urllib.error.HTTPError as refused:
            problem = json.load(refused)
            pause = int(refused.headers.get("Retry-After", 1)) * random.uniform(1, 2)
        if problem["type"] != "urn:muster:problem:busy" or time.monotonic() + pause > deadline:
            raise RuntimeError(problem["detail"])
        print(problem["detail"].split(";")[0] + "; waiting", file=sys.stderr)
        time.sleep(pause)


def entitle(order, name, mail, template, quota, customer=None):
    """Returns the entitlement of an order; raises RuntimeError with the server's reason."""
    buyer = {"name": name, "contacts": [mail]}
    if customer:
        buyer["organization"] = customer
    sale = {"order": order, "customer": buyer, "template": template, **quantity(str(quota))}
    return call("POST", "entitlements", sale, once="order " + hashlib.sha256(json.dumps(sale).encode()).hexdigest())


def quantity(text: str) -> Json:
    """Reads a quota, such as 50, or a number of copies, such as 2x."""
    if not text.endswith("x"):
        return {"terms": {"Quota": int(text)}}
    if int(text[:-1]) < 1:
        raise ValueError(f"{text} sells nothing; give 1x or more")
    return {"articles": int(text[:-1])}


def entitlements_of(order: str, template: str = "") -> list[Json]:
    """Finds the entitlements of an order, or those of one of its articles."""
    found: list[Json] = call("GET", "entitlements?" + urllib.parse.urlencode({"order": order, "limit": 1000}))["entitlements"]
    found = [sold for sold in found if order and template in ("", sold.get("template"), sold.get("line"))]
    if not found:
        raise RuntimeError("0 licenses have this order number and template; send the sale first")
    if len({sold["organization"] for sold in found}) > 1:
        raise RuntimeError("several customers have this order number; change the license in the portal")
    return found


def entitlement_of(order: str, template: str = "") -> Json:
    """Finds the one entitlement of an order, or of one of its articles."""
    found = entitlements_of(order, template)
    if len(found) > 1:
        raise RuntimeError(f"{len(found)} licenses have this order number; add the template as the last argument")
    return found[0]


def renew(order: str, payment: str, months: str | int, template: str = "") -> str:
    """Extends the license of an order, or its updates, once for each payment."""
    sold = entitlement_of(order, template)
    if int(months) < 1:
        raise ValueError(f"{months} months renew nothing; give 1 or more")
    once = f"payment {payment} {sold['license']}" if template else "payment " + payment
    renewed = call("PATCH", "entitlements/" + sold["license"], {"months": int(months), "reason": "Renewed"}, once)
    warn(order, renewed["entitlement"])
    updates = [change["after"] for change in renewed["changes"] if change["field"] == "UpdatesUntil"]
    return f"renewed until {updates[0] if updates else renewed['entitlement']['lastDay']}"


def refund(order: str, template: str = "") -> str:
    """Revokes the licenses of an order."""
    for sold in entitlements_of(order, template):
        if sold["state"] != "revoked":
            call("POST", f"entitlements/{sold['license']}/state", {"state": "revoked", "reason": "Refunded"})
    return "refunded"


def state(facts: Json) -> str:
    """Makes the license of a sale equal to its facts. They may come late, twice and in any order."""
    taken = call("POST", "sale-facts", facts)
    sold = taken["entitlement"]
    warn(sold["order"], sold)
    return f"{taken['outcome']}: license {sold['license']} is {sold['state']}, last day {sold['lastDay']}"


def warn(order: str, sold: Json) -> None:
    for warning in sold.get("warnings", []):
        print(f"order {order}: warning: {warning}", file=sys.stderr)


def main(args: list[str]) -> None:
    command = args.pop(0) if args[:1] in (["--renew"], ["--refund"], ["--facts"]) else "--sell"
    if len(args) not in {"--sell": (5, 6), "--renew": (3, 4), "--refund": (1, 2), "--facts": (0,)}[command]:
        sys.exit(__doc__)
    try:
        if command == "--sell":
            sold = entitle(*args)
            print(sold.get("keyLink", ""), flush=True)  # a warning says why there is none
            warn(args[0], sold)
        elif command == "--facts":
            print(state(json.load(sys.stdin.buffer)))
        else:
            print(renew(*args) if command == "--renew" else refund(*args))
    except (RuntimeError, OSError, ValueError) as error:
        sys.exit(f"order {args[0]}: {error}" if args else f"facts: {error}")


if __name__ == "__main__":
    main(sys.argv[1:])
