"""No stored value stops a worker or a receiver: it is skipped, and a warning names its job."""

import base64
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from broker_site import PATIENCE, Site, client, outcome, until
from celery import uuid
from test_events import Listener, tell

from orrery.celery._event_log import Event, EventLog, pack


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path) as site:
        yield site


def message(body: object, *, is_encoded: bool = True, **changes: object) -> dict[str, Any]:
    text = json.dumps(body)
    return {
        "body": base64.b64encode(text.encode()).decode() if is_encoded else text,
        "content-type": "application/json",
        "content-encoding": "utf-8",
        "headers": {},
        "properties": {"delivery_info": {}, "body_encoding": "base64"},
        **changes,
    }


BAD_PAYLOADS = [
    "text",
    {"message": "{"},
    {"message": '{"__type__": "decimal", "__value__": "x"}'},
    {"message": json.dumps({"headers": {}, "properties": {}})},
    {"message": json.dumps(message([1]))},
    {"message": json.dumps({**message({}), "body": "e30"})},
    {"message": json.dumps(message({}, headers={"compression": "none"}))},
]


def test_a_mistaken_revocation_is_announced_and_not_stored(
    site: Site, caplog: pytest.LogCaptureFixture
) -> None:
    site.app.control.revoke({"id": "abc", "name": "add"})
    site.app.control.revoke_by_stamped_headers("order")
    assert "has a dict in place of a task's id" in caplog.text
    assert "its stamps are a str" in caplog.text
    assert list(client.jobs(queue=f"{site.prefix}celery.revocations")) == []


def test_a_worker_starts_despite_bad_revocations(site: Site) -> None:
    task_id = uuid()
    records: list[dict[str, object]] = [
        {"ids": [{"id": "abc"}, 7, task_id, ["nested"]]},
        {"ids": 7},
        {"ids": [{"__type__": "uuid", "__value__": "x"}]},
        {"stamps": ["order"]},
    ]
    queue = f"{site.prefix}celery.revocations"
    jobs = [
        client.submit("noop", {**one, "exchange": "celery.pidbox"}, queue=queue) for one in records
    ]
    results = [site.send("add", 1, task_id=task_id), site.send("add", 2)]
    site.worker("-P solo")
    assert [outcome(one)[0] for one in results] == ["REVOKED", "SUCCESS"]
    assert [job.id for job in jobs if job.id not in site.log()] == []


def test_a_worker_outlives_bad_commands_and_tasks(site: Site) -> None:
    worker, queue = site.worker("-c 1"), f"{site.prefix}celery.pidbox"

    def intakes() -> list[str]:
        workers = client.request("GET", "/workers")["workers"]
        return [one["handlers"][0]["name"] for one in workers if one["queues"] == [queue]]

    (name,) = until(intakes)
    wrong = {"message": json.dumps(message({"method": "ping", "arguments": 7}))}
    jobs = [client.submit(name, one, queue=queue) for one in [*BAD_PAYLOADS, wrong]]
    for headers in ({"id": "a", "eta": 7}, {"id": ["a"]}):
        text = json.dumps(message([], headers={"task": "add", **headers}))
        shown = {"args": "null", "kwargs": "null", "retries": "null", "format": "celery"}
        task_id = "a" if "eta" in headers else '["a"]'
        payload = {**shown, "id": task_id, "message": text}
        jobs.append(client.submit("celery:add", payload, queue=f"{site.prefix}celery"))
    until(lambda: worker.poll() or all(job.id in site.log() for job in jobs))
    assert (worker.poll(), intakes()) == (None, [name])
    assert site.app.control.ping(limit=1, timeout=PATIENCE) == [{"w0@test": {"ok": "pong"}}]


def test_bad_replies_are_skipped(
    site: Site, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    site.worker("-P solo")
    until(lambda: site.app.control.ping(["w0@test"]))
    reader = uuid()
    monkeypatch.setattr("kombu.pidbox.oid_from", lambda _: reader)
    late = {"message": json.dumps(message({}, headers={"expires": "soon"}))}
    terms: Any = {"queue": f"{site.prefix}celery.replies", "tags": [reader], "delay": "1h"}
    jobs = [client.submit("noop", one, **terms) for one in [*BAD_PAYLOADS, late]]
    assert site.app.control.ping(limit=1, timeout=PATIENCE) == [{"w0@test": {"ok": "pong"}}]
    assert [job.id for job in jobs if job.id not in caplog.text] == []


def test_bad_events_are_skipped(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    listener = Listener(site)
    good = message({"type": "shop-good"}, is_encoded=False)
    bodies = [7, {}, [{"type": "a", "clock": "x"}], {"type": "a", "timestamp": "", "utcoffset": 0}]
    bad: list[Any] = [
        *((1, "a", message(one, is_encoded=False)) for one in bodies),
        *((1, "a", one) for one in (None, {}, {**good, "content-type": "application/x-other"})),
        (float("nan"), "a", good),
        (1, 7, good),
    ]
    log = EventLog(site.enter_context(site.app.connection()).transport.nodes, "celeryev")
    log.append(pack([Event(*one) for one in [*bad, (1, "shop.good", good)]]))
    tell(site, "shop-last")
    listener.hears("shop-last")
    assert listener.types() == ["shop-good", "shop-last"]
    assert caplog.text.count(f"in the job {log.id} is invalid") == len(bad)


def test_an_old_celery_is_refused_before_anything_else_is_imported() -> None:
    code = (
        "import billiard.einfo, celery; celery.VERSION = (5, 2, 6); celery.__version__ = '5.2.6';"
        " del billiard.einfo.ExceptionWithTraceback; import orrery.celery"
    )
    ended = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, check=False
    )
    assert "needs Celery 5.3 or later, but this is 5.2.6" in ended.stderr.splitlines()[-1]
