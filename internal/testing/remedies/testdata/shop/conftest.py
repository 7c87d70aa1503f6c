"""Sets the shop up with the commands of the page. Only the mail server, Stripe and the certificate authority differ."""

import email.policy
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

import pytest
import requests
import stripe
from aiosmtpd.controller import Controller
from standin import KEY, SECRET, Stripe

HERE = Path(__file__).parent
PORTAL = "https://licenses.example.com"
AUTHORITY = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"
PASSPHRASE = "correct horse battery"
TYPED = {"setup.sh": f"{PASSPHRASE}\n{PASSPHRASE}\n", "install.sh": f"{KEY}\n{SECRET}\n", "apt install": "y\n"}

PROGRAM = """
import sys, muster
code, key, directory = sys.argv[1:]
try:
    with muster.start(code, key, "PhotoFix", portal="https://licenses.example.com", directory=directory) as client:
        print(",".join(client.grant.modules), client.grant.quota, client.grant.expires and client.grant.expires.date())
except muster.MusterError as error:
    print(error)
"""


def pytest_addoption(parser):
    parser.addoption("--way", choices=["packages", "compose"], default="packages")


def eventually(check):
    """Repeats a check until it passes, and returns its result."""
    deadline = time.monotonic() + 180
    while True:
        try:
            return check()
        except (AssertionError, OSError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


def commands(words):
    """The commands in the first block of code behind some words of the page."""
    block = (HERE / "manual.md").read_text().split(words, 1)[1].split("```")[1]
    return block.split("\n# ")[1:]


class Shop:
    """The vendor's machine, set up from the packages."""

    folder, aliases = HERE, ""
    caddyfile = Path("/etc/caddy/Caddyfile")
    setup, restoring = "## Eight commands", "## Restore both servers"
    backups, secrets = "/var/backups/muster/*", "/var/lib/muster-vendor/secrets.key"

    def __init__(self):
        self.stripe, self.mails = Stripe(), []
        Controller(self, hostname="127.0.0.1", port=2525, ready_timeout=120).start()
        os.environ.update(STRIPE_API_BASE=self.stripe.url, PIP_NO_INDEX="1", PIP_FIND_LINKS=str(HERE / "wheels"))
        self.caddyfile.write_text("{\n\tlocal_certs\n\tskip_install_trust\n}\n" + self.caddyfile.read_text())
        self.key = re.search(r"muster vendor key\n.*PublicKey: \S+\n", self.follow(self.setup), re.S)[0]
        self.follow("say what you sell", {"smtp.example.com --user acme": "127.0.0.1 --port 2525 --tls none"})
        eventually(self.answers)

    async def handle_DATA(self, _server, _session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        self.mails.append((envelope.rcpt_tos[0], message.get_body("plain").get_content()))
        return "250 OK"

    def answers(self):
        assert self.request("POST", "/stripe").status_code == 400

    def run(self, command, typed=None, fails=False):
        typed = typed or "".join(text for words, text in TYPED.items() if words in command)
        done = subprocess.run(["bash", "-O", "expand_aliases", "-eo", "pipefail", "-c", f"{self.aliases}\n{command}"],
                              input=typed, cwd=self.folder, text=True, capture_output=True)
        print("#", command, "\n", done.stdout[-2000:], done.stderr)
        assert bool(done.returncode) == fails
        return done.stderr if fails else done.stdout

    def follow(self, words, replacements=None):
        output = ""
        for command in commands(words):
            for old, new in (replacements or {}).items():
                command = command.replace(old, new)
            if command.startswith("alias "):
                self.aliases = command
            output += self.run(command)
        return output

    def licenses(self, order):
        sold = json.loads(self.run("muster-vendor entitlement list --json"))["entitlements"]
        return [e for e in sold if e.get("order") == order["id"]]

    def newest_backup(self, ending):
        return self.run(f"ls -t {self.backups}/*{ending}").split()[0]

    def back_up(self):
        """Returns the names that a restore needs. A scheduled backup may be in the way."""
        eventually(lambda: self.run(f"muster backups now; muster-vendor backups now; cp {self.secrets} ."))
        return {"HOST-BACKUP.tar.zst": self.newest_backup(".tar.zst"), "VENDOR-BACKUP.db": self.newest_backup(".db")}

    def replace_machine(self):
        self.run("""systemctl stop muster muster-vendor muster-stripe
            rm -r /var/lib/muster* /etc/muster-* /etc/systemd/system/muster*.d""")
        self.run(commands(self.setup)[1])

    def restore(self, names):
        self.follow(self.restoring, names)
        eventually(self.answers)

    def request(self, method, path, **more):
        return requests.request(method, PORTAL + path, verify=AUTHORITY, **more)

    def post_event(self, event, secret=SECRET, signed=None):
        signature = stripe.WebhookSignature.generate_signature_header(event, secret, signed)
        return self.request("POST", "/stripe", data=event, headers={"Stripe-Signature": signature})

    def deliver(self):
        """Sends Stripe's new events twice, the newest first."""
        for event in self.stripe.unsent[::-1] * 2:
            answer = self.post_event(event)
            assert answer.status_code == 200, answer.text
        self.stripe.unsent.clear()

    def mailed(self, address, pattern):
        def find():
            found = [m for to, text in self.mails if to == address for m in re.findall(pattern, text, re.S)]
            assert found, self.mails
            return found[-1]
        return eventually(find)

    def code(self, address, words="Thank you"):
        return self.mailed(address, words + r".*?((?:\w{5}-){4}\w{5})")

    def program_says(self, code, words):
        def start():
            variables = {"PYTHONPATH": HERE / "libraries", "SSL_CERT_FILE": AUTHORITY, "HOME": HERE}
            command = [sys.executable, "-c", PROGRAM, code, self.key, HERE / code]
            assert words in subprocess.check_output(command, env=variables, text=True)
        eventually(start)


class ComposedShop(Shop):
    folder = HERE / "deploy/shop"
    caddyfile = folder / "Caddyfile"
    setup, restoring = "## Sell online with Compose", "To restore from these folders"
    backups, secrets = "/srv/muster*/backups", "/srv/muster-vendor/muster-vendor-data/secrets.key"

    def __init__(self):
        self.run(f"""ln -s {HERE}/docker.py /usr/local/bin/docker
            sed "s/''/'{PASSPHRASE}'/; s/KEY=/&{KEY}/; s/SECRET=/&{SECRET}/" env.example >.env""")
        super().__init__()

    def newest_backup(self, ending):
        return Path(super().newest_backup(ending)).name

    def replace_machine(self):
        self.run("docker compose stop; rm -r /srv/muster*/muster*; chown -R root: /srv/muster*")


@pytest.fixture(scope="session")
def shop(pytestconfig):
    return ComposedShop() if pytestconfig.getoption("way") == "compose" else Shop()


def pytest_collection_modifyitems(config, items):
    if config.getoption("way") == "compose":
        items[:] = [item for item in items if item.path.name == "test_page.py"]
