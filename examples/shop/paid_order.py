#!/usr/bin/env python3
"""Makes an entitlement on muster's activation server for an order that was paid.

Call it from your shop, once an order is paid:

    MUSTER_VENDOR_URL=https://licenses.internal:48090 MUSTER_VENDOR_TOKEN=... \
        paid_order.py ORDER NAME MAIL TEMPLATE QUOTA CUSTOMER

CUSTOMER is the customer's number in your shop: all orders with it belong to one customer.
Without it, the customer is found by MAIL, or made.

It prints the link with which the customer activates his license. It may be called again
for the same order, for example after a timeout: the order is one entitlement, and the link
is the same. It needs Python alone.
"""

import json
import os
import sys
import urllib.error
import urllib.request


def entitle(order, name, mail, template, quota, customer=None):
    """Returns the entitlement of an order; raises RuntimeError with the server's reason."""
    buyer = {"name": name, "contacts": [mail]}
    if customer:
        buyer["organization"] = customer
    request = urllib.request.Request(
        os.environ["MUSTER_VENDOR_URL"] + "/api/v1/entitlements",
        json.dumps({
            "order": order,
            "customer": buyer,
            "template": template,
            "terms": {"Quota": int(quota)},
        }).encode(),
        {
            "Authorization": "Bearer " + os.environ["MUSTER_VENDOR_TOKEN"],
            "Content-Type": "application/json",
            "Idempotency-Key": "order " + order,
        },
    )
    try:
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as refused:
        raise RuntimeError(json.load(refused)["detail"]) from None


if __name__ == "__main__":
    if len(sys.argv) not in (6, 7):
        sys.exit(__doc__)
    try:
        print(entitle(*sys.argv[1:])["keyLink"])
    except (RuntimeError, OSError) as error:
        sys.exit(f"order {sys.argv[1]}: {error}")
