#!/usr/bin/env python3
"""Tells muster's activation server of a shop's sales, renewals and refunds.

Call it from your shop, with MUSTER_VENDOR_URL and MUSTER_VENDOR_TOKEN in the environment:

    paid_order.py ORDER NAME MAIL TEMPLATE QUOTA CUSTOMER   an order is paid
    paid_order.py --renew ORDER PAYMENT MONTHS              a further payment for that order
    paid_order.py --refund ORDER                            its money went back

CUSTOMER is the customer's number in your shop: all orders with it belong to one customer.
Without it, the customer is found by NAME and MAIL together, or made.

A sale prints the customer's link, which contains the activation code. Its warnings go to
standard error. Each call may be repeated, for example after a timeout: it takes effect once.
It needs Python alone.
"""

from __future__ import annotations

import json
import os
import sys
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
    try:
        with urllib.request.urlopen(urllib.request.Request(url, data, headers, method=method), timeout=30) as answer:
            found: Json = json.load(answer)
            return found
    except urllib.error.HTTPError as refused:
        raise RuntimeError(json.load(refused)["detail"]) from None


def entitle(order, name, mail, template, quota, customer=None):
    """Returns the entitlement of an order; raises RuntimeError with the server's reason."""
    buyer = {"name": name, "contacts": [mail]}
    if customer:
        buyer["organization"] = customer
    sale = {"order": order, "customer": buyer, "template": template, "terms": {"Quota": int(quota)}}
    return call("POST", "entitlements", sale, once="order " + order)


def entitlement_of(order: str) -> Json:
    """Finds the entitlement of an order."""
    found: list[Json] = call("GET", "entitlements?" + urllib.parse.urlencode({"order": order}))["entitlements"]
    if not order or len(found) != 1:
        raise RuntimeError(f"{len(found)} licenses have this order number, and one is expected")
    return found[0]


def renew(order: str, payment: str, months: str | int) -> str:
    """Extends the license of an order, once for each payment."""
    path = "entitlements/" + entitlement_of(order)["license"]
    renewed = call("PATCH", path, {"months": int(months), "reason": "Renewed"}, once="payment " + payment)
    return f"renewed until {renewed['entitlement']['lastDay']}"


def refund(order: str) -> str:
    """Revokes the license of an order."""
    sold = entitlement_of(order)
    if sold["state"] not in ("revoked", "ended"):
        call("POST", f"entitlements/{sold['license']}/state", {"state": "revoked", "reason": "Refunded"})
    return "refunded"


def main(args: list[str]) -> None:
    command = args.pop(0) if args[:1] in (["--renew"], ["--refund"]) else "--sell"
    if len(args) not in {"--sell": (5, 6), "--renew": (3,), "--refund": (1,)}[command]:
        sys.exit(__doc__)
    try:
        if command == "--sell":
            sold = entitle(*args)
            print(sold["keyLink"], flush=True)
            for warning in sold.get("warnings", []):
                print(f"order {args[0]}: warning: {warning}", file=sys.stderr)
        else:
            print(renew(*args) if command == "--renew" else refund(*args))
    except (RuntimeError, OSError, ValueError) as error:
        sys.exit(f"order {args[0]}: {error}")


if __name__ == "__main__":
    main(sys.argv[1:])
