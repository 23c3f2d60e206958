"""The key has `handlers` and a `waitingMax` of 1, and its namespace has one slot."""

import json
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from broker_site import PATIENCE, Site, client, outcome, until
from test_events import Listener

import orrery


def test_remote_control_passes_all_limits_and_only_changes_are_audited(tmp_path: Path) -> None:
    admin = orrery.Client(key=os.environ["ADMIN_KEY"])
    with Site(tmp_path, {"global_keyprefix": "shop."}) as site:
        listener, control = Listener(site), site.app.control
        site.worker("-E -c 1", ONLY_TASK="wait")
        running = site.begin("wait", "gate")
        task = admin.request("GET", f"/jobs?tag={running.id}")["jobs"][0]
        copy = {field: task[field] for field in ("name", "queue", "payload", "tags")}
        waiting = admin.request("POST", "/job", {**copy, "delay": "1h"})
        admin.request("POST", "/queues/pause", {})

        until(lambda: control.ping(limit=1))
        with ThreadPoolExecutor(8) as threads:  # As Flower does.
            answers = threads.map(lambda _: control.ping(limit=1, timeout=PATIENCE), range(8))
            assert list(answers) == [[{"w0@test": {"ok": "pong"}}]] * 8
        running.revoke(terminate=True)
        assert outcome(running)[0] == "REVOKED"
        listener.hears("task-revoked", uuid=running.id)
        assert "celery-revoked" in client.request("GET", f"/job/{waiting['id']}")["tags"]
        assert len(list(client.jobs(queue="shop.celery.revocations"))) == 1

    assert list(admin.request("GET", "/jobs/counts")["queues"]) == ["shop.celery"]
    history = admin.request("GET", "/history?by=queue")
    assert [group["key"] for group in history["groups"]] == ["shop.celery"]
    admin.request("POST", "/queues/resume", {})
    audit = Path(os.environ["AUDIT"])
    until(lambda: "/queues/resume" in audit.read_text())
    lines = map(json.loads, audit.read_text().split("\n")[:-1])
    assert [(line["action"], line.get("command")) for line in lines if line["who"] == "shop"] == [
        ("submitJob", None),
        ("submitJob", "revoke"),  # For the worker.
        ("submitJob", "revoke"),  # For later workers.
        ("updateJob", "revoke"),
    ]
