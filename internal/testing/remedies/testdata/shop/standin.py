"""A stand-in for Stripe: the objects and lists that the receiver reads, with the fields of Stripe's library.

Its behavior follows Stripe's manual; a test names the page where that matters.
"""

import itertools
import json
import threading
import time
from collections import defaultdict
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

KEY, SECRET, DAY = "rk_test_1", "whsec_1", 86400


def listed(data, url="", more=False):
    return {"object": "list", "data": data, "has_more": more, "url": url}


class Stripe:
    def __init__(self):
        self.objects = defaultdict(list)  # by path, newest first
        self.numbers = itertools.count(1)
        self.unsent, self.failures = [], []  # events, and statuses for the next requests
        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.stripe, self.url = self, f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def add(self, kind, prefix, path="", **fields):
        made = {"object": kind, "id": f"{prefix}_test_{next(self.numbers):058}", "livemode": True,
                "created": BEGAN, **fields}
        self.objects[path or f"/v1/{kind.replace('.', '/')}s"].insert(0, made)
        return made

    def get(self, path, query):
        """A page has two objects, so that the receiver has to ask for more."""
        parent, _, name = path.rpartition("/")
        if "_test_" in name:
            return next(o for o in self.objects[parent] if o["id"] == name)
        filters = {key: query[key] for key in ("subscription", "status", "invoice", "payment_intent") if key in query}
        found = [o for o in self.objects[path] if all(o[key] == value for key, value in filters.items())]
        if "payment[type]" in query:
            found = [o for o in found if o["payment"]["payment_intent"] == query["payment[payment_intent]"]]
        if "starting_after" in query:
            found = found[[o["id"] for o in found].index(query["starting_after"]) + 1:]
        return listed(found[:2], path, len(found) > 2)

    def change(self, subject, event, **fields):
        subject.update(fields)
        self.unsent.append(json.dumps(self.add("event", "evt", type=event, data={"object": dict(subject)})))
        return subject

    def price(self, article, kind="recurring"):
        product = self.add("product", "prod", metadata={"muster_article": article} if article else {})
        return self.add("price", "price", product=product["id"], type=kind, metadata={})

    def charge(self, status="succeeded"):
        return self.add("charge", "ch", payment_intent=f"pi_{next(self.numbers)}", refunded=False, status=status)

    def checkout(self, address, prices, quantity=1, **fields):
        usual = {"mode": "payment", "payment_status": "paid", "subscription": None, "invoice": None}
        session = self.add("checkout.session", "cs", customer_details={"name": "Maria Rossi", "email": address},
                           **{**usual, **fields})
        for price in prices:
            self.add("item", "li", f"/v1/checkout/sessions/{session['id']}/line_items", price=price, quantity=quantity)
        return self.change(session, "checkout.session.completed")

    def items(self, *articles, quantity=1):
        return listed([self.add("subscription_item", "si", price=self.price(a), quantity=quantity,
                                current_period_start=BEGAN, current_period_end=BEGAN) for a in articles])

    def subscribe(self, address, *articles):
        return self.add("subscription", "sub", items=self.items(*articles), status="active", address=address,
                        cancel_at=None, cancel_at_period_end=False, ended_at=None, pause_collection=None)

    def invoice(self, subscription, end, status="paid", amount=900, proration=False, item=0, **fields):
        """Bills one item, and moves its period. Returns the charge, if Stripe has tried one."""
        item, subscription["invoices"] = subscription["items"]["data"][item], subscription.get("invoices", 0) + 1
        reason = "update" if proration else "cycle" if subscription["invoices"] > 1 else "create"
        start = item["current_period_end"] if reason == "cycle" else end - 30 * DAY
        if amount >= 0:
            item["current_period_end"] = end
            if not proration:
                item["current_period_start"] = start
        line = {"object": "line_item", "id": "il_1", "amount": amount, "period": {"start": start, "end": end},
                "parent": {"subscription_item_details": {"proration": proration}}, "quantity": item.get("quantity", 7),
                "pricing": {"price_details": {"price": item["price"]["id"]}}}
        usual = {"attempt_count": 1, "auto_advance": True, "due_date": None, "billing_reason": f"subscription_{reason}"}
        invoice = self.add("invoice", "in", status=status, subscription=subscription["id"], lines=listed([line]),
                           parent={"subscription_details": {"subscription": subscription["id"]}},
                           customer_name="Maria Rossi", customer_email=subscription["address"], **{**usual, **fields})
        if not invoice["attempt_count"]:
            if status == "open":
                self.change(invoice, "invoice.finalized")
            else:
                self.change(subscription, "customer.subscription.updated")
            return None
        charge = self.charge("succeeded" if status == "paid" else "failed")
        self.add("invoice_payment", "inpay", invoice=invoice["id"], status=status,
                 payment={"type": "payment_intent", "payment_intent": charge["payment_intent"]})
        self.change(invoice, "invoice.paid" if status == "paid" else "invoice.payment_failed")
        self.change(subscription, "customer.subscription.updated", status="past_due" if status == "open" else "active")
        return charge

    def dispute(self, charge, status, case_type="chargeback"):
        dispute = self.add("dispute", "du", payment_intent=charge["payment_intent"], status=status,
                           payment_method_details={"card": {"case_type": case_type}})
        return self.change(dispute, "charge.dispute.created")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.server.stripe.failures:
            self.send_error(self.server.stripe.failures.pop())
            return
        url, known = urlsplit(self.path), self.headers["Authorization"] == f"Bearer {KEY}"
        refusal = {"error": {"type": "invalid_request_error", "message": "Invalid API Key provided"}}
        answer = self.server.stripe.get(url.path, dict(parse_qsl(url.query))) if known else refusal
        self.send_response(200 if known else 401)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        pass


BEGAN = int(time.time())


def day(number):
    """A moment, so many days after the start of the tests."""
    return BEGAN + number * DAY
