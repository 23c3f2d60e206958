"""Runs 1,000 tasks under Flower's eyes, on the broker whose URL is the argument.

It then prints Flower's address, and keeps everything running until its input ends.
"""

import json
import re
import sys
import tempfile
from pathlib import Path
from typing import Any
from urllib.request import urlopen

from broker_site import PATIENCE, Site, until

READY = ("SUCCESS", "FAILURE", "REVOKED")


def read(url: str) -> Any:
    with urlopen(url, timeout=PATIENCE) as answer:
        return json.load(answer)


def send(site: Site, numbers: range) -> None:
    for number in numbers:
        task_id = f"task-{number:03}"
        if number % 20 == 1:
            site.send("fails_once", task_id=task_id)
        elif number % 20 == 2:
            # In one process, because on any broker a retry's events could overtake the failure's.
            site.send("flaky", 1, task_id=task_id, queue="eilige Post")
        elif number % 50 == 3:
            site.send("add", number, task_id=task_id, expires=-1)
        else:
            site.send("add", number, 1, task_id=task_id)


def play(site: Site) -> str:
    flags = f"--address=127.0.0.1 --port=0 --inspect_timeout={PATIENCE * 1000}"
    site.celery(f"flower {flags}", FLOWER_UNAUTHENTICATED_API="true")
    url = until(lambda: re.search(r"Visit me at (http://[\d.]+:\d+)\s", site.log()))[1]

    def states() -> list[str]:
        return [task["state"] for task in read(f"{url}/api/tasks").values()]

    def online() -> list[str]:
        return sorted(name for name, is_up in read(f"{url}/api/workers?status=1").items() if is_up)

    site.worker("-c 1 -l info")  # Without -E, so Flower has to switch its events on.
    replaced = site.worker("-c 2 -E -Q celery,late")
    until(lambda: online() == ["w0@test", "w1@test"] and "enabled by remote" in site.log())
    send(site, range(500))
    until(lambda: sum(state in READY for state in states()) == 500)
    # The worker stops while two tasks run. The next finds the rest, so its first events count.
    for number in (750, 751):
        site.begin("wait", f"deploy-{number}", task_id=f"task-{number}", queue="late")
    for number in range(752, 999):
        site.send("add", number, 1, task_id=f"task-{number}", queue="late")
    until(lambda: "RECEIVED" in states())
    replaced.terminate()
    until(lambda: "Warm shutdown" in site.log() and online() == ["w0@test"])
    for number in (750, 751):
        site.open(f"deploy-{number}")
    replaced.wait(PATIENCE)
    send(site, range(500, 750))
    site.worker("-c 2 -E -Q celery,late")
    until(lambda: sum(state in READY for state in states()) == 999)
    site.begin("wait", "never", task_id="task-999", queue="late")
    until(lambda: "STARTED" in states() and online() == ["w0@test", "w2@test"])
    return url


if __name__ == "__main__":
    with (
        tempfile.TemporaryDirectory() as folder,
        Site(Path(folder), broker_url=sys.argv[1], task_send_sent_event=True) as site,
    ):
        try:
            print(play(site), flush=True)
        except BaseException:
            print(site.log()[-10_000:], file=sys.stderr)
            raise
        sys.stdin.read()
