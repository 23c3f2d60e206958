"""Celery's events reach their receivers through a real node. Flower has a test in a browser."""

import contextlib
import multiprocessing
import random
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from broker_site import PATIENCE, Site, client, kill, outcome, until
from celery.exceptions import ImproperlyConfigured

import orrery
from orrery.celery import _control, _event_receiver, _event_sender


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path, task_send_sent_event=True) as site:
        yield site


class Listener:
    """A receiver that reads only while the test waits for an event."""

    def __init__(self, site: Site, wakeup: bool = False, **options: Any) -> None:
        self.events: list[Any] = []
        handlers = {"*": self.events.append}
        receiver = site.app.events.Receiver(site.app.connection(), handlers, **options)
        self.connection, _, _ = site.enter_context(receiver.consumer_context(wakeup=wakeup))

    def hears(self, event_type: str, **fields: object) -> Any:
        wanted = {"type": event_type, **fields}.items()
        deadline = time.monotonic() + PATIENCE
        while not (found := [event for event in self.events if wanted <= event.items()]):
            assert time.monotonic() < deadline, f"only these have come: {self.types()}"
            with contextlib.suppress(TimeoutError):
                self.connection.drain_events(timeout=1)
        return found[0]

    def types(self) -> list[str]:
        return [event["type"] for event in self.events if event["type"] != "worker-heartbeat"]


def tell(site: Site, event_type: str, **fields: object) -> None:
    with site.app.events.default_dispatcher() as dispatcher:
        dispatcher.send(event_type, **fields)


def carriers(site: Site) -> list[orrery.Job]:
    return list(client.jobs(queue=f"{site.prefix}celeryev"))


def noise(size: int) -> str:
    """It can be compressed only to half its size."""
    return random.Random(size).randbytes(size // 2).hex()


@pytest.mark.parametrize("pool", ["prefork", "threads", "gevent"])
def test_a_worker_is_heard_from_its_first_event_to_its_last(site: Site, pool: str) -> None:
    if pool == "gevent":
        pytest.importorskip("gevent")
    first, second = Listener(site), Listener(site)
    only_workers = Listener(site, routing_key="worker.#")
    result = site.send("add", 1, 2)
    first.hears("task-sent", uuid=result.id)
    worker = site.worker(f"-E -c 1 -P {pool}")
    assert first.hears("task-succeeded", uuid=result.id)["result"] == "3"
    worker.terminate()
    for listener in (first, second, only_workers):
        listener.hears("worker-offline", hostname="w0@test")
    assert worker.wait(PATIENCE) == 0
    story = ["task-sent", "worker-online", "task-received", "task-started", "task-succeeded"]
    assert first.types() == second.types() == [*story, "worker-offline"]
    assert only_workers.types() == ["worker-online", "worker-offline"]
    assert len(carriers(site)) == 1


def test_celery_events_wakes_an_idle_worker_and_leaves_nothing_behind(site: Site) -> None:
    site.worker("-E -P solo")
    outcome(site.send("add", 1))
    assert carriers(site) == []
    monitor = site.celery("events --dump", PYTHONUNBUFFERED="1")
    until(lambda: "heartbeat: " in site.log())
    result = site.send("add", 1)
    until(lambda: f"task succeeded: add({result.id})" in site.log())
    kill(monitor)
    (job,) = carriers(site)
    assert job.state == "scheduled"
    client.job(job.id).run_now()  # As it does after a minute.
    until(lambda: carriers(site) == [])
    assert outcome(site.send("add", 1)) == ("SUCCESS", 1)
    assert carriers(site) == []


def test_children_that_exit_at_once_send_their_events(site: Site) -> None:
    listener = Listener(site)
    tell(site, "shop-parent")  # The fork inherits a sender whose thread it lacks.
    child = multiprocessing.get_context("fork").Process(target=tell, args=(site, "shop-child"))
    child.start()
    site.worker("-c 1 --max-tasks-per-child 1")
    result = site.send("flaky", 2)
    for retries in (1, 2):
        listener.hears("task-sent", uuid=result.id, retries=retries)
    listener.hears("shop-child")
    listener.hears("shop-parent")
    child.join(PATIENCE)
    assert listener.types().count("shop-parent") == 1


def test_a_later_receiver_gets_only_later_events(site: Site) -> None:
    first = Listener(site)
    tell(site, "shop-early")
    first.hears("shop-early")
    second = Listener(site)
    tell(site, "shop-late")
    second.hears("shop-late")
    assert second.types() == ["shop-late"]


def test_applications_with_other_prefixes_or_exchanges_stay_apart(site: Site) -> None:
    listener = Listener(site)
    same_prefix = {"global_keyprefix": site.prefix}
    for other in (Site(site.folder), Site(site.folder, same_prefix, event_exchange="own")):
        own = Listener(site.enter_context(other))
        tell(other, "shop-other")
        own.hears("shop-other")
    tell(site, "shop-own")
    listener.hears("shop-own")
    assert listener.types() == ["shop-own"]


def test_events_stay_out_of_a_job_of_another_queue(
    site: Site, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    job_id = f"celery-events:{site.prefix}celeryev"
    client.submit("noop", id=job_id, queue=f"other{site.prefix}jobs", delay="1h")
    monkeypatch.setattr(_event_receiver, "_MISSES_MAX", 1)
    Listener(site)
    assert f"another job has the id {job_id}" in caplog.text
    tell(site, "private")
    _event_sender._finish()
    lines = client.request("GET", f"/job/{job_id}/logs")["lines"]
    assert not [line for line in lines if " events " in line["text"]]


def test_a_key_that_may_only_write_sends_events(
    site: Site, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    listener, request = Listener(site), orrery.Client.request

    def as_writer(self: Any, method: str, path: str, body: object = None) -> Any:
        answer = request(self, method, path, body)
        return {name: answer[name] for name in ("id", "state")} if "/amend" in path else answer

    monkeypatch.setattr(orrery.Client, "request", as_writer)
    tell(site, "written")
    _event_sender._finish()
    listener.hears("written")
    assert "dropped" not in caplog.text


def test_large_events(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    listener = Listener(site)
    tell(site, "shop-huge", text=noise(4_000_000))
    tell(site, "shop-large", text=noise(2_000_000))
    assert listener.hears("shop-large")["text"] == noise(2_000_000)
    assert listener.types() == ["shop-large"]
    assert "The Celery event shop.huge is dropped" in caplog.text


def test_events_in_a_binary_format(tmp_path: Path) -> None:
    with Site(tmp_path, event_serializer="pickle") as site:
        listener = Listener(site)
        tell(site, "shop-odd", value={b"\xff", "\u2028\n"})
        assert listener.hears("shop-odd")["value"] == {b"\xff", "\u2028\n"}


def test_a_receiver_that_falls_behind_says_so(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    listener = Listener(site)
    path = f"/job/{carriers(site)[0].id}/amend"
    for _ in range(11):
        client.request("POST", path, {"log": ["events 0 1/1 unreadable"] * 100})
    tell(site, "shop-next")
    listener.hears("shop-next")
    assert "newer ones have overwritten them" in caplog.text
    assert "can't be read" in caplog.text


def test_a_receiver_outlasts_its_job(site: Site, caplog: pytest.LogCaptureFixture) -> None:
    listener = Listener(site)
    tell(site, "shop-before")
    listener.hears("shop-before")
    client.job(carriers(site)[0].id).cancel()

    def is_renewed() -> bool:
        with contextlib.suppress(TimeoutError):
            listener.connection.drain_events(timeout=0.1)
        return "A new job carries them now" in caplog.text

    until(is_renewed)
    tell(site, "shop-after")
    listener.hears("shop-after")


def test_a_receiver_keeps_its_job_waiting(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_event_receiver, "_PUT_OFF_PAUSE_SECONDS", 0)
    listener = Listener(site)
    (before,) = carriers(site)
    tell(site, "shop-any")
    listener.hears("shop-any")
    assert carriers(site)[0].raw["runAt"] > before.raw["runAt"]


def test_a_monitor_does_not_keep_telling_a_worker_to_send_events(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    told: list[str] = []
    workers = [{"name": name, "handlers": [{"name": site.prefix + name}]} for name in "ab"]
    monkeypatch.setattr(_control, "submit", lambda _, name, *__, **___: told.append(name[-1]))
    monkeypatch.setattr(_control, "_REPETITION_SECONDS", 3_600)

    def hearers(command: str, count: int = 2) -> str:
        told.clear()
        monkeypatch.setattr(_control, "_workers_of", lambda *_: workers[:count])
        site.app.control.broadcast(command)
        return "".join(told)

    assert [hearers("enable_events") for _ in range(2)] == ["ab", "ab"]
    Listener(site)
    assert [hearers("enable_events", count) for count in (1, 2, 2)] == ["a", "b", ""]
    assert [hearers("disable_events"), hearers("enable_events")] == ["ab", "ab"]
    monkeypatch.setattr(_control, "_REPETITION_SECONDS", 0)
    assert hearers("enable_events") == "ab"


def test_a_receiver_may_be_cancelled_after_its_connection_has_closed(site: Site) -> None:
    with site.app.connection() as connection:
        consumer = connection.Consumer([site.app.events.Receiver(connection).queue])
        consumer.consume()
    consumer.cancel()
    assert not _event_receiver.EventReceiver.open_ones


def test_a_receiver_cannot_share_the_connection_of_a_worker(site: Site) -> None:
    with site.app.connection() as connection:
        connection.transport.open_inbox()
        queue = site.app.events.Receiver(connection).queue
        with pytest.raises(ImproperlyConfigured, match="its own thread"):
            connection.Consumer([queue]).consume()
