"""The other rows of the receiver's table, its refusals, and those of the scripts."""

from conftest import commands, eventually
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


def test_refused_order_succeeds_after_the_advice(shop):
    plan = shop.stripe.subscribe("refused@example.org", "", "basic")
    shop.stripe.invoice(plan, day(30))
    first, second = (item["price"]["metadata"] for item in plan["items"]["data"])

    def refused(words):
        answer = shop.post_event(shop.stripe.unsent[0])
        assert answer.status_code == 503 and words in answer.text

    refused("give it the metadata muster_article")
    first["muster_article"] = "basik"
    refused("several articles")
    second["muster_article"] = "none"
    refused('no template "basik"')
    first["muster_article"] = "basic"
    shop.run("systemctl stop muster-vendor")
    refused("start the activation server")
    shop.run("systemctl start muster-vendor")
    assert len(standing(shop, plan)) == 1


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
