"""The other rows of the receiver's table, its refusals, and those of the scripts."""

import re
from pathlib import Path

import pytest
from conftest import HERE, commands, eventually
from standin import SECRET, day
from test_page import date


def subscriber(shop, address):
    plan = shop.stripe.subscribe(address, "basic")
    first, second = shop.stripe.invoice(plan, day(-1)), shop.stripe.invoice(plan, day(29))
    shop.deliver()
    return plan, first, second


def standing(shop, order):
    shop.deliver()
    return [(e["state"], e["lastDay"], e.get("canceled", False)) for e in shop.licenses(order)]


def test_wrong_signature_changes_nothing(shop):
    plan = shop.stripe.subscribe("forged@example.org", "basic")
    audit = "muster-vendor audit --limit 1000 | grep -v server.backup"
    shop.stripe.invoice(plan, day(30))
    event, before = shop.stripe.unsent[0], shop.run(audit).split()
    assert shop.post_event(event, "whsec_other").status_code == 400
    assert shop.post_event(event, signed=day(-1)).status_code == 400
    for signature in ("", "t=1", "t=x,v1", "t=1,v1=ä"):
        assert shop.request("POST", "/stripe", data=event, headers={"Stripe-Signature": signature}).status_code == 400
    assert shop.request("POST", "/stripe", data=b"\xff").status_code == 400
    assert shop.run(audit).split() == before
    assert standing(shop, plan) == [("active", date(30), False)]


def test_only_paid_time_counts(shop):
    unpaid = shop.stripe.subscribe("unpaid@example.org", "basic")
    shop.stripe.invoice(unpaid, day(30), "open")
    assert standing(shop, unpaid) == []
    plan, _, _ = subscriber(shop, "late@example.org")
    shop.stripe.invoice(plan, day(99), amount=-900)
    shop.stripe.invoice(plan, day(98), amount=-900)
    shop.stripe.invoice(plan, day(59), "open")
    assert standing(shop, plan) == [("active", date(29), False)]
    shop.stripe.change(plan, "customer.subscription.updated", status="unpaid")
    assert standing(shop, plan) == [("active", date(29), True)]
    shop.stripe.invoice(plan, day(59))
    assert standing(shop, plan) == [("active", date(59), False)]


def test_refunds(shop):
    plan, first, second = subscriber(shop, "refund@example.org")
    shop.stripe.change(first, "charge.refunded", refunded=True)
    shop.stripe.change(second, "charge.refunded", amount_refunded=100)
    shop.stripe.change(shop.stripe.invoice(plan, day(29), proration=True), "charge.refunded", refunded=True)
    shop.stripe.invoice(plan, day(29), proration=True)
    assert standing(shop, plan) == [("active", date(29), False)]
    shop.stripe.change(second, "charge.refunded", refunded=True)
    shop.deliver()
    shop.program_says(shop.code("refund@example.org"), "refunded")
    shop.stripe.invoice(plan, day(59))
    shop.deliver()
    shop.program_says(shop.code("refund@example.org"), f"Basic 1 {date(67)}")


def test_change_of_plan_has_to_be_paid(shop):
    plan, _, _ = subscriber(shop, "change@example.org")

    def change(quantity, status):
        plan["items"] = shop.stripe.items("basic", quantity=quantity)
        shop.stripe.invoice(plan, day(29), status, proration=True)
        shop.deliver()
        return shop.licenses(plan)[0]["articles"]

    assert [change(2, "paid"), change(50, "open"), change(51, "paid")] == [2, 2, 2]


def test_change_to_a_plan_without_a_license(shop):
    plan, _, charge = subscriber(shop, "free@example.org")
    shop.stripe.change(plan, "customer.subscription.updated", items=shop.stripe.items("none"))
    assert standing(shop, plan) == [("active", date(29), True)]
    shop.stripe.change(charge, "charge.refunded", refunded=True)
    assert standing(shop, plan)[0][0] == "revoked"


def test_slow_bank_debit(shop):
    plan, _, _ = subscriber(shop, "debit@example.org")
    debit = shop.stripe.change(shop.stripe.invoice(plan, day(59), "open"), "charge.pending", status="pending")
    assert standing(shop, plan) == [("active", date(59), False)]
    shop.stripe.change(debit, "charge.failed", status="failed")
    assert standing(shop, plan) == [("active", date(29), False)]


def test_disputes(shop):
    plan, _, charge = subscriber(shop, "dispute@example.org")
    dispute = shop.stripe.dispute(charge, "warning_needs_response")
    assert standing(shop, plan)[0][0] == "active"
    for event, status, state in [("updated", "needs_response", "revoked"), ("closed", "lost", "revoked"),
                                 ("closed", "won", "active")]:
        shop.stripe.change(dispute, f"charge.dispute.{event}", status=status)
        assert standing(shop, plan)[0][0] == state


def test_single_purchase_by_bank_transfer(shop):
    stripe, charge = shop.stripe, shop.stripe.charge()
    basic = commands("say what you sell")[3]
    shop.run(basic.replace("basic", "forever").replace("subscription --months 1 --recurring", "perpetual"))
    prices = [stripe.price(article, "one_time") for article in ("forever", "none", "none")]
    session = stripe.checkout("once@example.org", prices, 3, payment_status="unpaid",
                              payment_intent=charge["payment_intent"])
    assert standing(shop, session) == []
    stripe.change(session, "checkout.session.async_payment_succeeded", payment_status="paid")
    assert len(standing(shop, session)) == 1
    shop.program_says(shop.code("once@example.org"), "Basic 3 None")
    stripe.change(charge, "charge.refunded", refunded=True)
    shop.deliver()
    shop.program_says(shop.code("once@example.org"), "refunded")


def undelivered(shop):
    return shop.run("muster-vendor undelivered list")


def test_refused_order_succeeds_after_the_advice(shop):
    plan = shop.stripe.subscribe("refused@example.org", "basik", "basic")
    shop.stripe.invoice(plan, day(30))
    first, second = (item["price"]["metadata"] for item in plan["items"]["data"])

    def refused(words):
        answer = shop.post_event(shop.stripe.unsent[0])
        assert answer.status_code == 503 and words in answer.text

    refused('no template "basik"')
    assert "several templates" in undelivered(shop) and 'no template "basik"' in undelivered(shop)
    assert plan["id"] in shop.run("muster-vendor status")
    shop.mailed("you@example.com", plan["id"] + " is paid, but not delivered")
    second["muster_article"] = "none"
    refused('no template "basik"')
    first["muster_article"] = "basic"
    shop.run("systemctl stop muster-vendor")
    refused("start the activation server")
    shop.run("systemctl start muster-vendor")
    assert len(standing(shop, plan)) == 1
    assert plan["id"] not in undelivered(shop)


def test_metered_price_has_no_quantity(shop):
    stripe = shop.stripe
    beside = stripe.subscribe("beside@example.org", "basic", "none")
    metered = stripe.subscribe("metered@example.org", "basic")
    other = stripe.subscribe("other@example.org", "")
    for plan in beside, metered, other:
        del plan["items"]["data"][-1]["quantity"]
        stripe.invoice(plan, day(30))
    stripe.invoice(beside, day(30), item=1)
    del stripe.objects["/v1/invoices"][0]["lines"]["data"][0]["pricing"]["price_details"]
    assert standing(shop, beside) == standing(shop, metered) == [("active", date(30), False)]
    assert standing(shop, other) == []
    assert other["id"] not in undelivered(shop)


def test_other_goods_hold_up_no_license(shop):
    stripe = shop.stripe
    alone = stripe.checkout("hour@example.org", [stripe.price("", "one_time")], payment_intent=None)
    assert standing(shop, alone) == []
    plan = stripe.subscribe("mixed@example.org", "", "basic")
    stripe.invoice(plan, day(365), item=1)
    stripe.invoice(plan, day(30))
    assert standing(shop, plan) == [("active", date(365), False)]

    stripe.change(plan, "customer.subscription.updated", items=stripe.items(""))
    assert standing(shop, plan) == [("active", date(365), True)]
    assert "now names none" in undelivered(shop)
    plan["items"]["data"][0]["price"]["metadata"]["muster_article"] = "basic"
    stripe.change(plan, "customer.subscription.updated")
    assert standing(shop, plan) == [("active", date(365), False)]
    assert plan["id"] not in undelivered(shop)


@pytest.mark.parametrize("proration", [True, False])
def test_change_to_yearly_payment(shop, proration):
    """docs.stripe.com/billing/subscriptions/billing-mode/compare: only the classic mode begins a new period."""
    plan, _, _ = subscriber(shop, f"yearly-{proration}@example.org")
    plan["items"] = shop.stripe.items("basic")
    charge = shop.stripe.invoice(plan, day(364), proration=proration, billing_reason="subscription_update")
    assert standing(shop, plan) == [("active", date(364), False)]
    shop.stripe.change(charge, "charge.refunded", refunded=True)
    assert standing(shop, plan) == [("active", date(29), False)]


def test_period_that_grows_without_an_invoice(shop):
    plan, _, _ = subscriber(shop, "longer@example.org")
    plan["items"]["data"][0]["current_period_end"] = day(45)
    shop.stripe.change(plan, "customer.subscription.updated", status="trialing")
    assert standing(shop, plan) == [("active", date(45), False)]
    shop.stripe.invoice(plan, day(75), "draft", attempt_count=0)
    assert standing(shop, plan) == [("active", date(45), False)]


def test_period_that_moves_on_without_money(shop):
    """docs.stripe.com/billing/subscriptions/overview: a late failure voids the invoice, and leaves the status."""
    plan, _, _ = subscriber(shop, "moved@example.org")
    shop.stripe.invoice(plan, day(59), "draft", attempt_count=0)
    assert standing(shop, plan) == [("active", date(29), False)]
    shop.stripe.invoice(plan, day(59), "void")
    assert standing(shop, plan) == [("active", date(29), False)]
    plan, _, _ = subscriber(shop, "voided@example.org")
    shop.stripe.invoice(plan, day(364), "void", proration=True)
    assert standing(shop, plan) == [("active", date(29), False)]


@pytest.mark.parametrize("status", ["void", "draft", "uncollectible"])
def test_paused_collection(shop, status):
    """docs.stripe.com/billing/subscriptions/pause-payment"""
    plan, _, _ = subscriber(shop, f"paused-{status}@example.org")
    plan["pause_collection"] = {"behavior": "void"}
    shop.stripe.invoice(plan, day(59), status, attempt_count=0, auto_advance=False)
    assert standing(shop, plan) == [("active", date(59), False)]
    shop.stripe.change(plan, "customer.subscription.updated", pause_collection=None)
    assert standing(shop, plan) == [("active", date(59), False)]


def test_invoice_that_is_not_yet_due(shop):
    plan = shop.stripe.subscribe("company@example.org", "basic")
    shop.stripe.invoice(plan, day(-20))
    shop.stripe.invoice(plan, day(345), "open", attempt_count=0, due_date=day(10))
    assert standing(shop, plan) == [("active", date(10), False)]
    invoice = shop.stripe.objects["/v1/invoices"][0]
    for due, state, last in [(-3, "active", -3), (-8, "ended", -20)]:
        invoice["due_date"] = day(due)
        shop.stripe.change(plan, "customer.subscription.updated", status="past_due")
        assert standing(shop, plan) == [(state, date(last), False)]
    never = shop.stripe.subscribe("never@example.org", "basic")
    shop.stripe.invoice(never, day(-10), "open", attempt_count=0, due_date=day(-10))
    shop.stripe.invoice(never, day(20), "open", attempt_count=0, due_date=day(20))
    assert standing(shop, never) == []
    shop.stripe.add("invoice_payment", "inpay", invoice=invoice["id"], status="paid", payment={"type": "charge"})
    shop.stripe.change(invoice, "invoice.paid", status="paid")
    assert standing(shop, plan) == [("active", date(345), False)]
    shop.stripe.objects["/v1/invoice_payments"].pop(0)


@pytest.mark.parametrize("case_type, state", [("block", "active"), ("resolution", "revoked")])
def test_prevented_dispute(shop, case_type, state):
    """docs.stripe.com/changelog/basil/2025-08-27/add-preventions-to-dispute"""
    plan, _, charge = subscriber(shop, f"{case_type}@example.org")
    shop.stripe.dispute(charge, "prevented", case_type)
    assert standing(shop, plan)[0][0] == state


def test_changed_address(shop):
    plan, _, _ = subscriber(shop, "old@example.org")
    plan["address"] = "new@example.org"
    shop.stripe.invoice(plan, day(59))
    shop.deliver()
    assert shop.licenses(plan)[0]["contacts"] == ["new@example.org"]


def test_failed_read_is_repeated(shop):
    plan = shop.stripe.subscribe("busy@example.org", "basic")
    shop.stripe.invoice(plan, day(30))
    shop.stripe.failures.append(503)
    assert len(standing(shop, plan)) == 1


def test_sandbox_buyers_are_marked(shop):
    plan = shop.stripe.subscribe("tester@example.org", "basic")
    plan["livemode"] = False
    shop.stripe.invoice(plan, day(30))
    shop.deliver()
    assert plan["id"] in shop.run("muster-vendor entitlement list --search sandbox")
    assert "template basic: price_" in shop.run("muster-stripe check")


def test_lost_events_are_found_at_the_start(shop):
    plan = shop.stripe.subscribe("lost@example.org", "basic")
    shop.stripe.invoice(plan, day(30))
    shop.stripe.unsent.clear()
    shop.run("systemctl restart muster-stripe")
    shop.program_says(shop.code("lost@example.org"), "Basic 1")
    assert shop.request("GET", "/stripe").text == "ok\n"


def test_start_keeps_the_changes_of_the_staff(shop):
    plan, _, _ = subscriber(shop, "goodwill@example.org")
    shop.run(f"muster-vendor entitlement change {shop.licenses(plan)[0]['license']} --last-day {date(40)} -y")
    lost = shop.stripe.subscribe("later@example.org", "basic")  # its id is higher, so it is read last
    shop.stripe.invoice(lost, day(30))
    shop.stripe.unsent.clear()
    shop.run("systemctl restart muster-stripe")
    shop.code("later@example.org")
    assert standing(shop, plan) == [("active", date(40), False)]
    shop.run("muster-stripe catch-up 1")
    assert standing(shop, plan) == [("active", date(29), False)]


def test_page_names_the_events(shop):
    source = Path("/opt/muster-stripe/orders.py").read_text()
    events = re.findall(r'"([a-z_.]+)",', source.split("EVENTS = [")[1].split("]")[0])
    assert (HERE / "manual.md").read_text().split("these events:")[1].split("```")[1].split() == events


def test_scripts_run_again(shop):
    _, setup, install = commands("## Eight commands")
    assert "Check the key" in shop.run(install, f"rk_wrong\n{SECRET}\n", fails=True)
    assert shop.key in shop.run(setup)
    shop.run("mv /etc/systemd/system/muster.service.d /tmp/")
    assert "in use already" in shop.run(setup, fails=True)
    shop.run("mv /tmp/muster.service.d /etc/systemd/system/")
    shop.run(install, "\n\n")
    eventually(shop.answers)
    subscriber(shop, "again@example.org")
    shop.program_says(shop.code("again@example.org"), "Basic 1")
