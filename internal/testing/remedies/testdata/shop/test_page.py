"""What the page promises, with packages and with Compose."""

import http.client
import json
import re
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

from conftest import AUTHORITY, commands
from standin import day


def date(number):
    return time.strftime("%Y-%m-%d", time.gmtime(day(number)))


def test_eight_commands():
    assert len(commands("## Eight commands") + commands("say what you sell")) <= 8


def test_life_of_a_buyer(shop):
    stripe, maria = shop.stripe, "maria@example.com"
    assert "buy.stripe.com" in shop.request("GET", "/trial").text
    assert "Check your email" in shop.request("POST", "/trial", data={"template": "trial", "mail": maria}).text
    page = shop.request("POST", shop.mailed(maria, r"https://licenses.example.com(/trial/\S+)")).text
    code = shop.code(maria, "Your trial has begun")
    assert code in page
    shop.program_says(code, "Basic 1")

    # A grant expires with the end of the week after the paid day.
    plan = stripe.subscribe(maria, "basic")
    stripe.invoice(plan, day(30))
    stripe.checkout(maria, [stripe.price("basic")], mode="subscription", subscription=plan["id"], payment_intent=None)
    shop.deliver()
    assert shop.code(maria) == code
    shop.program_says(code, f"Basic 1 {date(38)}")
    assert "billing.stripe.com" in shop.request("GET", "/c/" + code).text

    shop.run(commands("say what you sell")[3].replace("basic", "pro").replace("Basic", "Pro"))
    backups = shop.back_up()
    stripe.invoice(plan, day(60))
    shop.deliver()
    shop.program_says(code, f"Basic 1 {date(68)}")

    stripe.change(plan, "customer.subscription.updated", items=stripe.items("pro", quantity=2))
    shop.deliver()
    shop.program_says(code, f"Pro 2 {date(68)}")

    stripe.invoice(plan, day(90))  # its events are lost
    shop.restore(backups)
    shop.program_says(code, f"Pro 2 {date(98)}")

    stripe.invoice(plan, day(120))
    shop.replace_machine()
    shop.restore(backups)
    shop.program_says(code, f"Pro 2 {date(128)}")

    stripe.change(plan, "customer.subscription.updated", cancel_at_period_end=True, cancel_at=day(120))
    shop.deliver()
    shop.program_says(code, f"Pro 2 {date(121)}")
    stripe.change(plan, "customer.subscription.deleted", status="canceled", ended_at=day(-1))
    shop.deliver()
    shop.program_says(code, "ended")
    assert len(shop.licenses(plan)) == 1
    assert "warnings" not in shop.run("muster-vendor host check host1")


def test_only_caddy_is_open(shop):
    listening = [line.split()[4] for line in shop.run("ss -Hltun").splitlines()]
    assert {a.rpartition(":")[2] for a in listening if not a.startswith("127.")} == {"80", "443"}
    for path in ["/login", "/metrics", "/api/v1/summary", "/api/v1/sale-facts", "/devices/api/v1/server"]:
        assert shop.request("GET", path).status_code in (404, 405), path
    assert shop.request("GET", "/healthz").text == "ok\n"


def test_request_of_any_other_shop(shop):
    token = shop.run("muster-vendor token create --name shop --role issuer --token-only").strip()
    shop.follow("### Any other shop", {"$TOKEN": token, "2026-12-31T": date(-1) + "T", '2027-01-31"': date(30) + '"'})
    shop.program_says(shop.code("maria@example.org"), f"Basic 1 {date(38)}")


def ask_for_trials(source):
    connection = http.client.HTTPSConnection("licenses.example.com", source_address=(f"127.0.1.{source}", 0),
                                             context=ssl.create_default_context(cafile=AUTHORITY))
    for i in range(50):
        headers = {"Content-Type": "application/x-www-form-urlencoded", "X-Forwarded-For": f"192.0.2.{i}"}
        connection.request("POST", "/trial", f"template=trial&mail=flood.{source}.{i}@example.org", headers)
        try:
            connection.getresponse().read()
        except http.client.IncompleteRead:  # under load, Caddy may cut off an HTTP/1.1 answer that it gets very early
            connection.close()


def test_flood_of_trials(shop):
    with ThreadPoolExecutor(4) as pool:
        flood = pool.map(ask_for_trials, range(1, 41))
        shop.stripe.invoice(shop.stripe.subscribe("paying@example.org", "basic"), day(30))
        shop.deliver()
        shop.program_says(shop.code("paying@example.org"), "Basic 1")
        list(flood)
    sources = re.findall(r"flood\.(\d+)", " ".join(to for to, _ in shop.mails))
    assert 90 < len(sources) <= 100 and max(map(sources.count, sources)) == 10
    shop.mailed("you@example.com", "100 trials a day")


def test_both_servers_back_themselves_up(shop):
    for program in ("muster", "muster-vendor"):
        schedule = json.loads(shop.run(f"{program} backups list --json"))
        assert schedule["every"] == "daily" and schedule["next"], schedule
