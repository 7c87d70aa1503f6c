#!/usr/bin/python3
"""A stand-in for "docker compose". The real Compose reads the file.

muster's services run in an empty root with the files, user and variables of their stage in deploy/Dockerfile.
Caddy and the receiver are this machine's.
"""

import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

HERE = Path("/srv/shop")
SERVICES = json.loads(subprocess.check_output([HERE / "docker-compose", "config", "--format", "json"]))["services"]


def stage_of(service):
    target = service["build"].get("target")
    stages = dict(stage.split("\n", 1) for stage in (HERE / "deploy/Dockerfile").read_text().split("\nFROM "))
    text = stages["scratch AS base"] + stages[f"base AS {target}" if target else "base"]
    return dict(re.findall(r"^([A-Z]+) (.*)", text, re.M))


def unpack(root, service, program):
    volume = service["volumes"][0]
    script = f"""mkdir -p {root}/{{dev,proc,run/secrets}} {root}{volume["target"]}; cp {HERE}/bin{program} {root}
        mount --rbind /dev {root}/dev; mount -t proc proc {root}/proc
        mount --bind {volume["source"]} {root}{volume["target"]}"""
    for secret in service.get("secrets", []):
        script += f'; . ./.env; printf %s "$PASSPHRASE" >{root}/run/secrets/{secret["source"]}'
    subprocess.run(["bash", "-ec", script], check=True)


def container(name):
    """How to enter it, its entry point, and its command."""
    service = SERVICES[name]
    variables = [f"{key}={value}" for key, value in service.get("environment", {}).items() if value is not None]
    if name == "caddy":
        config = service["volumes"][0]["source"]
        return ["env", "HOME=/var/lib/caddy", *variables], ["caddy"], ["run", "--config", config]
    if name == "stripe":
        receiver = service["build"]["context"] + "/receiver.py"
        return ["env", f"PYTHONPATH={HERE}/libraries", *variables], [sys.executable, receiver], ["serve"]
    stage, root = stage_of(service), Path("/srv/containers", name)
    entry, user = json.loads(stage["ENTRYPOINT"]), stage["USER"].split(":")
    if not root.exists():
        unpack(root, service, entry[0])
    enter = ["env", "-i", *stage["ENV"].split(), *variables, "/usr/bin/unshare", "--root", root,
             "--wd", stage.get("WORKDIR", "/"), "--setuid", user[0], "--setgid", user[1]]
    return enter, entry, service.get("command") or json.loads(stage["CMD"])


def up(name):
    (enter, entry, command), log = container(name), Path(f"/run/{name}.log")
    if os.path.exists(f"/run/{name}.pid"):
        return
    process = subprocess.Popen(["flock", "--no-fork", log, *enter, *entry, *command], start_new_session=True,
                               stdin=subprocess.DEVNULL, stdout=log.open("w"), stderr=subprocess.STDOUT)
    Path(f"/run/{name}.pid").write_text(str(process.pid))
    while not re.search("^ready$|serving initial configuration|Serving on", log.read_text(), re.M):
        assert process.poll() is None, log.read_text()
        time.sleep(0.1)
    if "healthcheck" in SERVICES[name]:
        subprocess.run(enter + SERVICES[name]["healthcheck"]["test"][1:], check=True, stdout=subprocess.DEVNULL)


def main(verb, *words):
    if verb == "up":
        for name in words[1:] or SERVICES:
            up(name)
    elif verb == "stop":
        for name in SERVICES:
            subprocess.run(f"kill $(cat /run/{name}.pid); flock /run/{name}.log rm /run/{name}.pid", shell=True)
    else:
        enter, entry, _ = container(words[1])
        os.execvp("env", [*enter, *{"exec": [], "run": entry}[verb], *words[2:]])


main(*sys.argv[2:])
