"""Finds out until when a subscription is paid, and for which article.

The subscription's status and period are not enough: the period moves on also when a payment fails, the status stays
active after a failed bank debit, and a refund changes neither. So the newest invoices for the license decide.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timezone
from enum import Enum, auto

import stripe
from account import ARTICLE_KEY, NO_LICENSE, Account, Facts, buyer, id_of

#: In these states, Stripe provides the subscription, and in the last one it still tries to collect a payment.
PROVIDED = {"trialing", "active"}
RUNNING = PROVIDED | {"past_due"}

PAYMENT_WAIT = 7 * 86400  # seconds for which a recurring license outlasts its paid day


class Money(Enum):
    """What became of an invoice."""

    PAID = auto()  # or waived, or a renewal whose bank debit is pending
    INVOICED = auto()  # it counts as paid until its due date, unless another one is overdue
    UNPAID = auto()
    REVERSED = auto()  # refunded in full, or disputed


@dataclass
class Bill:
    """What an invoice charges for the license."""

    invoice: stripe.Invoice
    plan: Facts
    start: int
    end: int
    prorated: bool
    earlier_end: int = 0  # of the bill before it
    later: Bill | None = None  # the next one, even if that is a draft or void

    @property
    def adds_time(self) -> bool:
        """A proration does if it moves the end, as in a change to yearly payment."""
        return not self.prorated or self.end != self.earlier_end


def plan_of(article: str, quantity: int | None) -> Facts:
    """The line has a fixed name, since the id of an item can change with the plan."""
    return {"line": "plan", "template": article, "articles": quantity or 1}


def quantity_of(item: stripe.SubscriptionItem | stripe.InvoiceLineItem) -> int | None:
    """None for a metered price: Stripe leaves the key out, and its library raises an error for a missing key."""
    return getattr(item, "quantity", None)


def is_proration(line: stripe.InvoiceLineItem) -> bool | None:
    """None for a line that charges no time of a subscription: a fee, or a credit."""
    if line.amount < 0 or not line.parent:
        return None
    if details := getattr(line.parent, "subscription_item_details", None):
        return bool(details.proration)
    details = getattr(line.parent, "invoice_item_details", None)
    return True if details and details.proration else None


class Subscription:
    """One reading of a subscription. doubts are what the staff should know of it."""

    def __init__(self, account: Account, order: str, now: int) -> None:
        self.account, self.now = account, now
        self.subscription = account.api.subscriptions.retrieve(order)
        self.doubts: list[str] = []
        items = sorted(self.subscription.items.auto_paging_iter(), key=lambda item: item.created)
        articles = [(item, account.article(item.price)) for item in items if quantity_of(item) != 0]
        licenses = [(item, article) for item, article in articles if article and article != NO_LICENSE]
        self.has_unmarked = any(article is None for _, article in articles)
        self.item = licenses[0][0] if licenses else None
        self.article = licenses[0][1] if licenses else None
        if len(licenses) > 1 and self.subscription.status in RUNNING:
            self.doubts.append(f"the subscription has several templates, and only {self.article} is delivered; make "
                               f'one template with all items, and give the other prices the template "{NO_LICENSE}"')

    def facts(self) -> Facts | None:
        """Goes back to the newest paid time; None before the first payment.

        The present plan counts at once, since Stripe may bill it later. After an invoice that brought no money, the
        plan of the last paid one counts.
        """
        plan = plan_of(self.article, quantity_of(self.item)) if self.item and self.article else None
        refund: Facts | None = None
        all_paid = True
        for bill in self._bills():
            if not self.item and self.has_unmarked and self.subscription.status in RUNNING and not self.doubts:
                self.doubts.append(f"the subscription was for template {bill.plan['template']}, and now names none; "
                                   f'give its product the metadata {ARTICLE_KEY}: a template, or "{NO_LICENSE}"')
            if (refund or not self.item) and bill.end <= self.now:
                break
            if bill.later and not self._counts(bill.later.invoice):
                all_paid = False
            money = self._money(bill.invoice)
            if money != Money.UNPAID:
                plan = plan or bill.plan
            if plan and bill.adds_time and money in (Money.PAID, Money.INVOICED):
                return plan | self._paid_time(bill, self._paid_until(bill, money, all_paid))
            if plan and bill.adds_time and money == Money.REVERSED:
                refund = refund or plan | self._paid_time(bill, bill.end) | {"state": "refunded"}
            if money in (Money.UNPAID, Money.REVERSED):
                plan, all_paid = None, False
        return refund

    def _bills(self) -> Iterator[Bill]:
        """Newest first."""
        later = waiting = None
        for invoice in self.account.api.invoices.list({"subscription": self.subscription.id}).auto_paging_iter():
            if bill := self._bill(invoice):
                bill.later, later = later, bill
            if bill and self._counts(invoice):
                if waiting:
                    waiting.earlier_end = bill.end
                    yield waiting
                waiting = bill
        if waiting:
            yield waiting

    def _counts(self, invoice: stripe.Invoice) -> bool:
        return invoice.status not in ("draft", "void") or self._is_waived(invoice)

    def _is_waived(self, invoice: stripe.Invoice) -> bool:
        """Whether Stripe has provided the time without asking for the money, as with paused collection."""
        if getattr(invoice, "attempt_count", 0) or self.subscription.status == "unpaid":
            return False
        if invoice.status == "draft":  # a usual one is finalized within an hour
            kept = self.subscription.pause_collection or getattr(invoice, "auto_advance", None) is False
            return bool(kept) and self.subscription.status in RUNNING
        return invoice.status in ("void", "uncollectible") and invoice.billing_reason == "subscription_cycle"

    def _bill(self, invoice: stripe.Invoice) -> Bill | None:
        """None for an invoice without the license. A whole period comes before the prorations beside it."""
        bills = []
        for line in invoice.lines.auto_paging_iter():  # Stripe lists the newest proration first
            prorated = is_proration(line)
            details = getattr(line.pricing, "price_details", None)
            if prorated is None or quantity_of(line) == 0 or not details:
                continue
            article = self.account.article(id_of(details.price))
            if article and article != NO_LICENSE:
                plan = plan_of(article, quantity_of(line))
                bills.append(Bill(invoice, plan, line.period.start, line.period.end, prorated))
        return min(bills, key=lambda bill: (bill.prorated, bill.plan["template"] != self.article), default=None)

    def _money(self, invoice: stripe.Invoice) -> Money:
        if invoice.status == "paid":
            return Money.REVERSED if self.account.invoice_is_reversed(invoice.id) else Money.PAID
        if self._is_waived(invoice) and (self.subscription.pause_collection or not invoice.due_date):
            return Money.PAID
        if invoice.billing_reason == "subscription_cycle" and self.account.has_pending_debit(invoice.id):
            return Money.PAID  # a bank debit can take longer than muster waits
        if not invoice.due_date:
            return Money.UNPAID
        unpaid = self.account.api.invoices.list({"subscription": self.subscription.id, "status": "open"})
        due_dates = [invoice.due_date] + [other.due_date for other in unpaid.auto_paging_iter() if other.due_date]
        return Money.INVOICED if self.now < min(due_dates) + PAYMENT_WAIT else Money.UNPAID

    def _paid_until(self, bill: Bill, money: Money, all_paid: bool) -> int:
        """Stripe can lengthen a period without an invoice: for a trial, or for a change without prorations."""
        if money == Money.INVOICED:
            return min(bill.end, max(bill.invoice.due_date or 0, bill.earlier_end if bill.prorated else 0))
        provided = all_paid and self.subscription.status in PROVIDED
        if provided and self.item and getattr(self.item, "current_period_start", bill.end) < bill.end:
            return max(bill.end, self.item.current_period_end)
        return max(bill.end, bill.later.start) if bill.later and not bill.later.prorated else bill.end

    def _paid_time(self, bill: Bill, until: int) -> Facts:
        subscription, invoice = self.subscription, bill.invoice
        stop = subscription.ended_at or subscription.cancel_at
        ends = subscription.status not in RUNNING or subscription.cancel_at_period_end or (stop and stop <= until)
        return buyer(invoice.customer_name, invoice.customer_email, subscription.livemode) | {
            "state": "canceled" if ends or not self.item else "paid",
            "paidUntil": datetime.fromtimestamp(min(until, stop or until), timezone.utc).isoformat(),
        }
