"""Turns Stripe's webhook events into licenses on muster's activation server. See docs/guides/selling-online.md.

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
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any

import stripe
import waitress
from orders import Facts, Refused, Shop

EVENT_MAX = 1 << 20  # bytes; an event has a few thousand
FAILURES = (Refused, stripe.StripeError)

log = logging.getLogger("receiver")


def setting(name: str) -> str:
    return os.environ.get(name) or sys.exit(f"{name} is not set; see the top of {__file__}")


def stripe_client() -> stripe.StripeClient:
    stripe.enable_telemetry = False  # it needs a home folder, which the service's user lacks
    base = os.environ.get("STRIPE_API_BASE") or stripe.DEFAULT_API_BASE
    return stripe.StripeClient(setting("STRIPE_API_KEY"), base_addresses={"api": base})


class Receiver:
    """A WSGI application. Any status but 200 makes Stripe send the event again, for up to three days."""

    def __init__(self) -> None:
        self.client = stripe_client()
        self.shop = Shop(self.client)
        self.secret = setting("STRIPE_WEBHOOK_SECRET")
        self.token = setting("MUSTER_VENDOR_TOKEN")
        self.url = os.environ.get("MUSTER_VENDOR_URL", "http://127.0.0.1:48090").rstrip("/")

    def __call__(self, request: dict[str, Any], respond: Callable[..., object]) -> list[bytes]:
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
        except FAILURES as error:
            log.error("%s: %s", event.id, error)
            failures = [str(error)]
        return ("503 Service Unavailable", "\n".join(failures)) if failures else ("200 OK", "done")

    def deliver(self, orders: Iterable[str]) -> list[str]:
        """Makes the licenses of some orders equal to Stripe's state. Returns the failures."""
        failures = []
        for order in orders:
            try:
                for facts in self.shop.facts_of(order):
                    self.state(facts)
            except FAILURES as error:
                failures.append(f"{order}: {error}")
                log.error("%s", failures[-1])
        return failures

    def state(self, facts: Facts) -> None:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/v1/sale-facts", json.dumps(facts).encode(), headers)
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                taken = json.load(answer)
        except urllib.error.HTTPError as refusal:
            is_problem = refusal.headers.get_content_type() == "application/problem+json"
            raise Refused(f"{self.url}: {json.load(refusal)['detail'] if is_problem else refusal}") from refusal
        except OSError as error:
            raise Refused(f"{self.url} does not answer ({error}); start the activation server") from error
        log.info("%s: license %s: %s", facts["order"], taken["entitlement"]["license"], taken["outcome"])

    def serve(self) -> None:
        listen = os.environ.get("RECEIVER_LISTEN", "127.0.0.1:48092")
        waitress.serve(self, listen=listen, max_request_body_size=EVENT_MAX, inbuf_overflow=EVENT_MAX, threads=8)

    def catch_up(self, days: int) -> None:
        orders = self.shop.orders_since(int(time.time()) - days * 86400)
        failures = self.deliver(sorted(orders))
        if failures:
            sys.exit(f"{len(failures)} of {len(orders)} orders failed; mend the causes above, and run this again")
        print(f"orders that are up to date: {len(orders)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("serve", help="take Stripe's events")
    commands.add_parser("check", help="try the key for Stripe's API")
    catch_up = commands.add_parser("catch-up", help="repeat the events of the last days, as after a restore")
    catch_up.add_argument("days", type=int, choices=range(1, 31), metavar="DAYS", help="1 to 30, which Stripe keeps")
    args = parser.parse_args()
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    logging.getLogger("stripe").setLevel(logging.WARNING)
    try:
        if args.command == "serve":
            Receiver().serve()
        elif args.command == "check":
            Shop(stripe_client()).check_access()
        else:
            Receiver().catch_up(args.days)
    except stripe.StripeError as error:
        sys.exit(f"Stripe's API can't be read: {error}\nCheck the key and its permissions, and run this again.")


if __name__ == "__main__":
    main()
