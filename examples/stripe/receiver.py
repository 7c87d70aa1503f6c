"""Turns Stripe's webhook events into licenses on muster's activation server. See docs/sell/selling-online.md.

It has run only against a stand-in for Stripe. It stores nothing, and takes its settings from the environment:

  STRIPE_API_KEY          a restricted key that may read
  STRIPE_WEBHOOK_SECRET   the signing secret of the webhook endpoint
  MUSTER_VENDOR_TOKEN     a token with the role issuer
  MUSTER_VENDOR_URL       the staff's port; default: http://127.0.0.1:48090
  RECEIVER_LISTEN         default: 127.0.0.1:48092
  STRIPE_API_BASE         only for a stand-in
"""

from __future__ import annotations

import argparse
import json
import logging
import os
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any

import stripe
import waitress
from account import ARTICLE_KEY, NO_LICENSE, Facts
from orders import Reading, Shop

EVENT_MAX = 1 << 20  # bytes; an event has a few thousand
HOUR, DAY = 3600, 86400
EVENTS_KEPT = 30  # days, by Stripe
ALL_ORDERS = "from Stripe"  # in place of an order number

log = logging.getLogger("receiver")


class Failure(Exception):
    """The activation server has not taken a request. It has no record of it."""


class Refused(Failure):
    """It has refused facts. It keeps them, tries them again, and tells the staff."""


def setting(name: str) -> str:
    return os.environ.get(name) or sys.exit(f"{name} is not set; see the top of {__file__}")


def stripe_client() -> stripe.StripeClient:
    stripe.enable_telemetry = False  # it needs a home folder, which the service's user lacks
    base = os.environ.get("STRIPE_API_BASE") or stripe.DEFAULT_API_BASE
    return stripe.StripeClient(setting("STRIPE_API_KEY"), base_addresses={"api": base}, max_network_retries=2)


def check(shop: Shop) -> None:
    shop.check_access()
    articles = [(price, article) for price, article in shop.articles() if article and article != NO_LICENSE]
    for price, article in articles:
        print(f"template {article}: {price}")
    if not articles:
        print(f"No price sells a license yet. In Stripe, give a product the metadata {ARTICLE_KEY}.")
    if "_test_" in setting("STRIPE_API_KEY"):
        print("This key is for a sandbox. Its purchases get real licenses.")


class Receiver:
    """A WSGI application. Any status but 200 makes Stripe send the event again, for up to three days."""

    def __init__(self) -> None:
        self.client = stripe_client()
        self.shop = Shop(self.client)
        self.secret = setting("STRIPE_WEBHOOK_SECRET")
        self.token = setting("MUSTER_VENDOR_TOKEN")
        self.url = os.environ.get("MUSTER_VENDOR_URL", "http://127.0.0.1:48090").rstrip("/")
        self.unfinished: set[str] = set()  # orders for the next catch-up

    def __call__(self, request: dict[str, Any], respond: Callable[..., object]) -> list[bytes]:
        status, text = "200 OK", "ok"  # for monitoring
        if request["REQUEST_METHOD"] not in ("GET", "HEAD"):
            status, text = self.take(request["wsgi.input"].read(), request.get("HTTP_STRIPE_SIGNATURE", ""))
        respond(status, [("Content-Type", "text/plain; charset=utf-8")])
        return [f"{text}\n".encode()]

    def take(self, body: bytes, signature: str) -> tuple[str, str]:
        try:
            event = self.client.construct_event(body, signature, self.secret)
        except (ValueError, TypeError, stripe.SignatureVerificationError):
            return "400 Bad Request", "this is no signed snapshot event; check the signing secret and the clock"
        try:
            failures = self.deliver(self.shop.orders_of(event))
        except stripe.StripeError as error:
            log.error("%s: %s", event.id, error)
            failures = [str(error)]
        return ("503 Service Unavailable", "\n".join(failures)) if failures else ("200 OK", "done")

    def deliver(self, orders: Iterable[str], keep_changes: bool = False) -> list[str]:
        """Makes the licenses of some orders equal to Stripe's state. Returns the failures.

        With keep_changes, the staff's changes to a license stay unless that state is new.
        """
        failures = [f"{order}: {failure}" for order in orders for failure in self.deliver_order(order, keep_changes)]
        for failure in failures:
            log.error("%s", failure)
        return failures

    def deliver_order(self, order: str, keep_changes: bool) -> list[str]:
        """A line that fails holds up no other. The staff are told of whatever the activation server can't know."""
        refusals: list[str] = []
        failures: list[str] = []
        try:
            reading = self.shop.read(order)
        except Exception as error:  # also an object that this program does not expect: it holds up no other order
            log.exception("%s can't be read", order)
            reading, failures = Reading([], []), [unreadable(error)]
        for facts in reading.facts:
            try:
                taken = json.loads(self.post("sale-facts", facts | {"keepChanges": keep_changes}))
                log.info("%s: license %s: %s", order, taken["entitlement"]["license"], taken["outcome"])
            except Refused as refusal:
                refusals.append(str(refusal))
            except Failure as failure:
                failures.append(str(failure))
        for doubt in reading.doubts:
            log.warning("%s: %s", order, doubt)
        reason = "; ".join(reading.doubts + failures)
        self.report(order, reason)
        if reason:
            self.unfinished.add(order)
        else:
            self.unfinished.discard(order)
        return refusals + failures

    def report(self, order: str, reason: str) -> None:
        """An empty reason ends an earlier report."""
        try:
            self.post("undelivered-orders", {"order": order, "reason": reason})
        except Failure as failure:
            if reason:
                log.error("%s: the staff can't be told: %s", order, failure)

    def post(self, path: str, body: Facts) -> bytes:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/v1/{path}", json.dumps(body).encode(), headers)
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                return bytes(answer.read())
        except urllib.error.HTTPError as error:
            is_problem = error.headers.get_content_type() == "application/problem+json"
            kind = Refused if error.code in (409, 422) else Failure
            raise kind(f"{self.url}: {json.load(error)['detail'] if is_problem else error}") from error
        except OSError as error:
            raise Failure(f"{self.url} does not answer ({error}); start the activation server") from error

    def serve(self) -> None:
        threading.Thread(target=self.catch_up_daily, daemon=True).start()
        listen = os.environ.get("RECEIVER_LISTEN", "127.0.0.1:48092")
        waitress.serve(self, listen=listen, max_request_body_size=EVENT_MAX, inbuf_overflow=EVENT_MAX, threads=8)

    def catch_up_daily(self) -> None:
        """Finds the events that have not arrived. After a new failure, the next round comes in an hour."""
        since = int(time.time()) - EVENTS_KEPT * DAY
        while True:
            began, known = int(time.time()), set(self.unfinished)
            try:
                self.deliver(sorted(self.shop.orders_since(since) | known), keep_changes=True)
                self.report(ALL_ORDERS, "")
                since, pause = began - HOUR, DAY if self.unfinished <= known else HOUR
            except Exception as error:  # whatever it is, the next round must come
                log.exception("the catch-up has failed, and is tried again in an hour")
                self.report(ALL_ORDERS, unreadable(error))
                pause = HOUR
            time.sleep(pause)

    def catch_up(self, days: int) -> None:
        orders = self.shop.orders_since(int(time.time()) - days * DAY)
        failed = [order for order in sorted(orders) if self.deliver([order])]
        if failed:
            sys.exit(f"{len(failed)} of {len(orders)} orders failed; mend the causes above, and run this again")
        self.report(ALL_ORDERS, "")
        print(f"orders that are up to date: {len(orders)}")


def unreadable(error: Exception) -> str:
    """Leaves out the id of the request, so that a dismissed failure stays the same."""
    if not isinstance(error, stripe.StripeError):
        return f"Stripe's answer is not understood ({error!r}); sell this order manually, and report the fault"
    return f'Stripe can\'t be read ({error.user_message}); check the key with "muster-stripe check"'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("serve", help="take Stripe's events, and catch up at the start and daily")
    commands.add_parser("check", help="try the key for Stripe's API, and list the prices that sell a license")
    catch_up = commands.add_parser("catch-up", help="repeat the events of the last days, as after a restore")
    catch_up.add_argument("days", type=int, choices=range(1, EVENTS_KEPT + 1), metavar="DAYS",
                          help="1 to 30, which Stripe keeps")
    args = parser.parse_args()
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    logging.getLogger("stripe").setLevel(logging.WARNING)
    try:
        if args.command == "serve":
            Receiver().serve()
        elif args.command == "check":
            check(Shop(stripe_client()))
        else:
            Receiver().catch_up(args.days)
    except stripe.StripeError as error:
        sys.exit(f"Stripe's API can't be read: {error}\nCheck the key and its permissions, and run this again.")


if __name__ == "__main__":
    main()
