"""Commands reach the workers first, or fail with a clear error. Flower always gets lists."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from broker_site import PATIENCE, Site, client, until
from celery import uuid
from kombu.exceptions import OperationalError

import orrery
from orrery.celery import _control, _marks, _nodes, _revocations
from orrery.celery._messages import submit

MONTH = 30 * 86_400


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path) as site:
        yield site


def start_worker(site: Site, flags: str) -> None:
    site.worker(flags)
    until(lambda: site.app.control.ping(limit=1))


def refusal(kind: str) -> orrery.RefusedError:
    return orrery.RefusedError(429, {"type": f"urn:orrery:problem:{kind}", "detail": kind})


@pytest.mark.parametrize("is_paused", [False, True])
def test_workers_hear_of_a_revocation_before_it_is_stored(site: Site, is_paused: bool) -> None:
    start_worker(site, "-c 4")
    results = [site.send("wait", "gate") for _ in range(60)]
    until(lambda: len(site.noted("began")) == 4)
    namespace = {"namespace": site.prefix.rstrip(".")}
    if is_paused:
        client.request("POST", "/queues/pause", namespace)
    with mock.patch.object(_control, "store_revocation"):  # As if the sender were killed there.
        site.app.control.revoke([one.id for one in results[4:]])
    assert len(site.app.control.inspect(limit=1, timeout=PATIENCE).revoked()["w0@test"]) == 56
    client.request("POST", "/queues/resume", namespace)
    site.open("gate")
    until(lambda: len(site.noted("signal", "task_revoked")) == 56)
    assert len(site.noted("began")) == 4


def test_the_sender_is_told_that_the_queue_of_commands_is_paused(
    site: Site, caplog: pytest.LogCaptureFixture
) -> None:
    start_worker(site, "-P solo")
    assert "may miss a command" not in caplog.text
    client.request("PUT", f"/queue/{site.prefix}celery.pidbox", {"paused": True})
    assert site.app.control.ping(timeout=0.1) == []
    assert f'stopped, because queue "{site.prefix}celery.pidbox" is paused' in caplog.text


def test_a_worker_that_starts_during_a_revocation_is_told(site: Site) -> None:
    task_id, store = uuid(), _revocations.store_revocation

    def late_store(*args: Any) -> None:
        start_worker(site, "-P solo")
        store(*args)

    with mock.patch.object(_control, "store_revocation", late_store):
        site.app.control.revoke(task_id)
    assert site.app.control.inspect(limit=1, timeout=PATIENCE).revoked() == {"w0@test": [task_id]}


@pytest.mark.parametrize("is_crowded", [False, True])
def test_many_tasks_are_found_together_unless_far_more_wait(
    site: Site, monkeypatch: pytest.MonkeyPatch, is_crowded: bool
) -> None:
    ids = [site.send("add", 1, countdown=MONTH * (at % 2)).id for at in range(41)]
    monkeypatch.setattr(_marks, "_JOBS_PER_SEARCH", 0 if is_crowded else 10_000)
    request = orrery.Client.request
    with mock.patch.object(orrery.Client, "request", autospec=True, side_effect=request) as spy:
        site.app.control.revoke(ids[1:])
    assert sum("tag=" in call.args[2] for call in spy.call_args_list) == 40 * is_crowded
    jobs = client.jobs(queue=f"{site.prefix}celery")
    assert [job.raw["tags"] for job in jobs if "celery-revoked" not in job.raw["tags"]] == [ids[:1]]


def test_a_full_limit_is_an_error_and_the_task_is_marked_all_the_same(site: Site) -> None:
    start_worker(site, "-P solo")
    result = site.send("add", 1, queue="unserved")
    with mock.patch.object(orrery.Client, "submit", side_effect=refusal("too-many-waiting")):
        for call in (site.app.control.ping, result.revoke):
            with pytest.raises(OperationalError, match="remote control: 429 too-many-waiting"):
                call()
    assert ["celery-revoked" in job.raw["tags"] for job in client.jobs(tag=result.id)] == [True]


def test_a_rate_limit_is_waited_for_but_not_for_ever(
    site: Site, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    nodes = site.enter_context(site.app.connection()).transport.control_nodes
    monkeypatch.setattr(_nodes, "time", mock.Mock(monotonic=iter(range(0, 1000, 7)).__next__))
    assert nodes.call(mock.Mock(side_effect=[refusal("rate-limited"), "done"])) == "done"
    assert "waits for a rate limit" in caplog.text
    with pytest.raises(OperationalError, match="remote control: 429 rate-limited"):
        nodes.call(mock.Mock(side_effect=refusal("rate-limited")))


def test_a_worker_skips_a_command_that_names_another_in_its_header(tmp_path: Path) -> None:
    with Site(tmp_path, task_serializer="pickle", accept_content=["pickle", "json"]) as site:
        site.worker("-P solo", C_FORCE_ROOT="1")
        until(lambda: site.app.control.ping(limit=1))

        def as_ping(nodes: Any, name: str, message: Any, **options: Any) -> None:
            assert message["headers"]["orrery_command"] == "shutdown"
            submit(nodes, name, {**message, "headers": {"orrery_command": "ping"}}, **options)

        with mock.patch.object(_control, "submit", as_ping):
            site.app.control.shutdown()
        until(lambda: "its header names the command 'ping'" in site.log())
        assert site.app.control.ping(limit=1, timeout=PATIENCE)


def ask_as(module: str, site: Site, method: str) -> Any:
    ask = getattr(site.app.control.inspect(limit=1, timeout=PATIENCE), method)
    return eval("ask()", {"__name__": module, "ask": ask})["w0@test"]


def test_flower_gets_a_shortened_list_and_programs_an_error(site: Site) -> None:
    start_worker(site, "-P solo")
    (first,) = client.jobs(tag=site.send("add", 1, countdown=MONTH).id)
    copy = {"name": first.name, "queue": first.queue, "payload": first.payload, "delay": "1d"}
    for count in (1000, 1000, 49):
        client.request("POST", "/jobs", [copy] * count)
    try:
        assert "More than 2000 tasks" in ask_as("shop", site, "scheduled")["error"]
        notice, *entries = ask_as("flower.inspector", site, "scheduled")
    finally:
        site.app.control.purge()
    assert notice["request"]["name"] == "Only 2000 of 2050 scheduled tasks are listed."
    assert [one["request"]["name"] for one in entries] == ["add"] * 2000


def test_flower_gets_an_empty_list_for_a_reply_that_is_too_large(
    site: Site, caplog: pytest.LogCaptureFixture
) -> None:
    start_worker(site, "-c 1")
    site.begin("wait", "gate")
    for _ in range(2):
        site.send("echo", "x" * 900_000)
    until(lambda: len(site.noted("signal", "task_received")) == 3)
    for program in ("shop", "flower.bouquets"):
        assert "can't be sent" in ask_as(program, site, "reserved")["error"]
    assert ask_as("flower.inspector", site, "reserved") == []
    assert "Flower shows no reserved tasks of w0@test" in caplog.text
