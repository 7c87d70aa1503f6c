"""Reads from Stripe what was bought and paid, as the facts that the activation server takes.

Stripe sends events late, twice and in any order. So an event only names an order, and this module reads the order's
present state. The API version of the webhook endpoint does not matter either.

An order is a subscription, or the one-time prices of a Checkout Session.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import datetime, timezone
from typing import Any

import stripe

Facts = dict[str, Any]

EVENTS = [
    "checkout.session.completed",
    "checkout.session.async_payment_succeeded",
    "invoice.paid",
    "invoice.payment_failed",
    "customer.subscription.updated",
    "customer.subscription.deleted",
    "charge.pending",
    "charge.failed",
    "charge.refunded",
    "charge.dispute.created",
    "charge.dispute.updated",
    "charge.dispute.closed",
]

#: The key in the metadata of a price or a product that names the article, and its value for other goods.
ARTICLE_KEY, NO_LICENSE = "muster_article", "none"

#: In these states of a dispute, the vendor has the money. A warning is only an inquiry of the bank.
HARMLESS_DISPUTES = {"won", "warning_needs_response", "warning_under_review", "warning_closed"}

#: In these states of a subscription, Stripe expects a further payment.
RUNNING = {"trialing", "active", "past_due"}


class Refused(Exception):
    """An order can't become a license until the vendor acts."""


def id_of(reference: str | stripe.StripeObject) -> str:
    return reference if isinstance(reference, str) else str(reference["id"])


def buyer(name: str | None, address: str | None) -> Facts:
    if not address:
        raise Refused("the buyer has no mail address; sell this license in the staff's portal")
    return {"name": name or "", "contacts": [address]}


class Bill:
    """What an invoice charges for a subscription: a period, or else only a change of plan within one."""

    def __init__(self, invoice: stripe.Invoice) -> None:
        whole: list[stripe.InvoiceLineItem] = []
        prorated: list[stripe.InvoiceLineItem] = []  # Stripe lists the newest first
        for line in invoice.lines.auto_paging_iter():
            if line.parent and line.parent.subscription_item_details and line.amount >= 0:  # else a fee or a credit
                (prorated if line.parent.subscription_item_details.proration else whole).append(line)
        self.invoice, self.lines = invoice, whole or prorated
        self.end = max((line.period.end for line in self.lines), default=0)
        self.begins_period = bool(whole) or invoice.billing_reason in ("subscription_create", "subscription_cycle")


def paid_time(subscription: stripe.Subscription, bill: Bill, dropped: bool) -> Facts:
    """dropped says that the subscription goes on without a license."""
    stop = subscription.ended_at or subscription.cancel_at
    ends = subscription.status not in RUNNING or subscription.cancel_at_period_end or (stop and stop <= bill.end)
    return {
        "customer": buyer(bill.invoice.customer_name, bill.invoice.customer_email),
        "state": "canceled" if ends or dropped else "paid",
        "paidUntil": datetime.fromtimestamp(min(bill.end, stop or bill.end), timezone.utc).isoformat(),
    }


class Shop:
    """A Stripe account, which is only read."""

    def __init__(self, client: stripe.StripeClient) -> None:
        self.api = client.v1

    def check_access(self) -> None:
        api = self.api
        for service in (api.checkout.sessions, api.subscriptions, api.invoices, api.invoice_payments, api.charges,
                        api.disputes, api.prices, api.products, api.events):
            service.list({"limit": 1})

    def orders_since(self, moment: int) -> set[str]:
        events = self.api.events.list({"types": EVENTS, "created": {"gte": moment}, "limit": 100})
        return {order for event in events.auto_paging_iter() for order in self.orders_of(event)}

    def orders_of(self, event: stripe.Event) -> list[str]:
        """The ids of the subscriptions and Checkout Sessions that an event concerns."""
        subject = event.data.object
        if event.type not in EVENTS:
            return []
        if event.type.startswith("invoice."):
            return self._subscriptions_of(subject["id"])
        if event.type.startswith("charge."):
            return list(self._orders_paid_by(subject["payment_intent"])) if subject["payment_intent"] else []
        return [subject["id"]]

    def _subscriptions_of(self, invoice: str) -> list[str]:
        parent = self.api.invoices.retrieve(invoice).parent
        return [id_of(parent.subscription_details.subscription)] if parent and parent.subscription_details else []

    def _orders_paid_by(self, intent: str) -> Iterator[str]:
        yield from (session.id for session in self.api.checkout.sessions.list({"payment_intent": intent}))
        for paid in self.api.invoice_payments.list({"payment": {"type": "payment_intent", "payment_intent": intent}}):
            for subscription in self._subscriptions_of(id_of(paid.invoice)):
                yield subscription
                yield from (session.id for session in self.api.checkout.sessions.list({"subscription": subscription}))

    def facts_of(self, order: str) -> list[Facts]:
        """One statement for each license of an order; none before its first payment."""
        now = datetime.now(timezone.utc)  # before the reading: of two readers, the later one knows at least as much
        lines = self._purchase(order) if order.startswith("cs_") else self._subscription(order, int(now.timestamp()))
        return [{"order": order, "asOf": now.isoformat(), **line} for line in lines]

    def _article(self, price: stripe.Price) -> str:
        if ARTICLE_KEY in price.metadata:
            return str(price.metadata[ARTICLE_KEY])
        product = self.api.products.retrieve(id_of(price.product))
        if ARTICLE_KEY not in product.metadata:
            raise Refused(f"product {product.id} names no article; in Stripe, give it the metadata {ARTICLE_KEY} "
                          f'with the name of the article, or with "{NO_LICENSE}" if it is no license')
        return str(product.metadata[ARTICLE_KEY])

    def _purchase(self, order: str) -> Iterator[Facts]:
        session = self.api.checkout.sessions.retrieve(order)
        if session.mode == "setup" or session.payment_status == "unpaid" or not session.customer_details:
            return
        for item in self.api.checkout.sessions.line_items.list(order).auto_paging_iter():
            if not item.price or item.price.type != "one_time" or not item.quantity:
                continue
            article = self._article(item.price)
            if article != NO_LICENSE:
                yield {
                    "line": item.id, "template": article, "articles": item.quantity,
                    "customer": buyer(session.customer_details.name, session.customer_details.email),
                    "state": "refunded" if self._session_is_reversed(session) else "paid",
                }

    def _subscription(self, order: str, now: int) -> Iterator[Facts]:
        """Goes back to the newest paid period. The subscription's own period moves on also when a payment fails.

        The present plan counts at once, since Stripe may bill it later. After an invoice that brought no money, the
        plan of the last paid one counts.
        """
        subscription = self.api.subscriptions.retrieve(order)
        plan = self._plan((item.price, item.quantity) for item in subscription.items.auto_paging_iter())
        dropped = plan is None
        refunds: list[Facts] = []
        for bill in self._bills(order):
            if (refunds or dropped) and bill.end <= now:
                break
            money = self._money(bill.invoice)
            if money != "open":
                plan = plan or self._billed_plan(bill)
            if plan and bill.begins_period and money != "open":
                line = {**plan, **paid_time(subscription, bill, dropped)}
                if money == "paid":
                    yield line
                    return
                refunds.append({**line, "state": "refunded"})
            if money != "paid":
                plan = None
        yield from refunds[:1]

    def _plan(self, items: Iterable[tuple[stripe.Price, int | None]]) -> Facts | None:
        plans = [{"line": "plan", "template": self._article(price), "articles": quantity or 1}
                 for price, quantity in items if quantity != 0]
        plans = [plan for plan in plans if plan["template"] != NO_LICENSE]
        if len(plans) > 1:  # the id of an item can change with the plan, so nothing would tell the licenses apart
            raise Refused("the subscription has several articles; make one article with all items, "
                          f'and give the other prices the article "{NO_LICENSE}"')
        return plans[0] if plans else None

    def _billed_plan(self, bill: Bill) -> Facts | None:
        for line in bill.lines:
            if line.pricing and line.pricing.price_details:
                price = self.api.prices.retrieve(id_of(line.pricing.price_details.price))
                if plan := self._plan([(price, line.quantity)]):
                    return plan
        return None

    def _bills(self, subscription: str) -> Iterator[Bill]:
        """Newest first."""
        invoices = self.api.invoices.list({"subscription": subscription}).auto_paging_iter()
        bills = (Bill(invoice) for invoice in invoices if invoice.status not in ("draft", "void"))
        return (bill for bill in bills if bill.lines)

    def _money(self, invoice: stripe.Invoice) -> str:
        """paid, reversed or open. A bank debit can take longer than muster waits, so a pending renewal is paid."""
        if invoice.status == "paid":
            return "reversed" if self._invoice_is_reversed(invoice.id) else "paid"
        charges = (charge for intent in self._intents(invoice.id, "open") for charge in self._charges(intent))
        renews = invoice.billing_reason == "subscription_cycle"
        return "paid" if renews and any(charge.status == "pending" for charge in charges) else "open"

    def _intents(self, invoice: str, status: str) -> list[str]:
        payments = self.api.invoice_payments.list({"invoice": invoice, "status": status}).auto_paging_iter()
        intents = (p.payment.payment_intent for p in payments if p.payment.type == "payment_intent")
        return [id_of(intent) for intent in intents if intent]

    def _charges(self, intent: str) -> Iterator[stripe.Charge]:
        return self.api.charges.list({"payment_intent": intent}).auto_paging_iter()

    def _session_is_reversed(self, session: stripe.checkout.Session) -> bool:
        if session.payment_intent:
            return self._is_reversed(id_of(session.payment_intent))
        return session.invoice is not None and self._invoice_is_reversed(id_of(session.invoice))

    def _invoice_is_reversed(self, invoice: str) -> bool:
        intents = self._intents(invoice, "paid")
        return bool(intents) and all(map(self._is_reversed, intents))

    def _is_reversed(self, intent: str) -> bool:
        """Whether a payment was refunded in full, or is disputed."""
        disputes = self.api.disputes.list({"payment_intent": intent}).auto_paging_iter()
        disputed = any(dispute.status not in HARMLESS_DISPUTES for dispute in disputes)
        return disputed or any(charge.refunded for charge in self._charges(intent))
