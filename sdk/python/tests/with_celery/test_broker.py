"""What Orrery adds as Celery's broker, and what it refuses."""

import os
import signal
import socket
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from broker_site import (
    ORRERY,
    PATIENCE,
    REDIS,
    Site,
    client,
    ended_job,
    jobs_of,
    kill,
    outcome,
    until,
)
from celery import VERSION, chord
from celery.exceptions import ImproperlyConfigured
from celery.worker.control import Panel
from kombu import Queue
from kombu.common import Broadcast
from kombu.exceptions import OperationalError

import orrery
from orrery.celery._chords import tell_of_success
from orrery.celery._lost_tasks import _hand_back
from orrery.celery._settings import warn_of_ignored_settings

MONTH = 30 * 86_400


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with Site(tmp_path_factory.mktemp("served")) as site:
        site.worker("-c 2 -l info -E")
        yield site


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path, {"lease": "6s"}) as site:
        yield site


def ask(site: Site, command: str) -> Any:
    return getattr(site.app.control.inspect(["w0@test"], timeout=PATIENCE), command)()["w0@test"]


def test_a_countdown_waits_in_the_store_and_can_be_cut_short(served: Site) -> None:
    result = served.send("mark", "month", countdown=MONTH)
    (job,) = jobs_of(result)
    assert job.state == "scheduled"
    assert [one["request"]["args"] for one in ask(served, "scheduled")] == [["month"]]
    client.job(job.id).run_now()
    assert ended_job(result).state == "completed"
    assert len(served.noted("mark", "month")) == 1


def test_a_failure_shows_its_traceback_and_can_be_retried(served: Site) -> None:
    result = served.send("fails_once", "4111-1111", argsrepr="('card',)")
    job = ended_job(result)
    assert (job.state, job.attempt, job.payload["args"]) == ("failed", 1, "('card',)")
    assert 'raise ValueError("declined")' in job.raw["error"]["stack"]
    assert "4111-1111" not in str(job.raw)
    client.job(job.id).retry({**job.payload, "args": "('other',)"})
    assert "was edited" in str(ended_job(result).error)
    client.job(job.id).retry(job.payload)
    assert ended_job(result).result == {"state": "SUCCESS", "result": "'paid'"}
    assert outcome(result) == ("SUCCESS", "paid")


@pytest.mark.parametrize(("options", "tenant"), [({}, "t2"), ({"orrery_tenant": 17}, "17")])
def test_retries_fail_no_job_and_keep_their_tenant(served: Site, options: Any, tenant: str) -> None:
    result = served.app.tasks["flaky"].apply_async([2], **options)
    outcome(result)
    jobs = [client.job(job.id).wait(PATIENCE) for job in jobs_of(result)]
    assert [(job.result["state"], job.payload["retries"]) for job in jobs] == [
        ("RETRY", 0),
        ("RETRY", 1),
        ("SUCCESS", 2),
    ]
    assert {job.raw["concurrencyKey"] for job in jobs} == {tenant}


def test_cancelling_a_running_job_revokes_its_task(served: Site) -> None:
    result = served.begin("wait_late", "cancelled")
    until(lambda: [one["id"] for one in ask(served, "active")] == [result.id])
    client.job(jobs_of(result)[0].id).cancel()
    assert (outcome(result)[0], ended_job(result).state) == ("REVOKED", "cancelled")


@pytest.mark.parametrize("gate", ["alone", "in a chord"])
def test_a_child_that_dies_after_it_has_stored_its_result(served: Site, gate: str) -> None:
    app = served.app
    task = app.tasks["dies_late"].s(gate)
    dying = task.freeze()
    last = (task if gate == "alone" else chord([task], app.tasks["echo"].s(), app=app)).delay()
    until(lambda: dying.id in str(ask(served, "active")))
    app.backend.store_result(dying.id, "survived", "SUCCESS")
    served.open(gate)
    assert (ended_job(dying).state, outcome(last)[0]) == ("completed", "SUCCESS")


@pytest.mark.skipif(VERSION[:2] < (5, 7), reason="An earlier Celery fails the chord")
def test_a_chord_goes_on_after_such_a_child_without_acks_late(served: Site) -> None:
    app = served.app
    task = app.tasks["dies"].s("early member")
    dying = task.freeze()
    last = chord([task], app.tasks["add"].s(), app=app).delay()
    until(lambda: dying.id in str(ask(served, "active")))
    app.backend.store_result(dying.id, 7, "SUCCESS")
    served.open("early member")
    assert (ended_job(dying).state, outcome(last)) == ("completed", ("SUCCESS", 7))
    assert len(served.noted("began", "early member")) == 1


def test_forbidden_content_is_never_unpickled(served: Site) -> None:
    class Trap:
        def __reduce__(self) -> Any:
            return os.mkdir, (str(served.folder / "unpickled"),)

    job = ended_job(served.send("echo", Trap(), serializer="pickle"))
    assert job.raw["error"]["name"] == "ContentDisallowed"
    assert not (served.folder / "unpickled").exists()


def test_the_health_check_is_answered_while_all_slots_are_taken(served: Site) -> None:
    results = [served.send("wait", "full") for _ in range(12)]
    until(lambda: len(served.noted("began", "full")) == 2)
    assert served.celery(f"inspect ping -d w0@test -t {PATIENCE}").wait(PATIENCE) == 0
    served.open("full")
    assert {outcome(one) for one in results} == {("SUCCESS", "opened")}


def test_celery_can_print_its_settings(served: Site) -> None:
    assert ask(served, "conf")["broker_url"].startswith(ORRERY)
    assert ORRERY in ask(served, "report")["ok"]
    assert served.celery("report").wait(PATIENCE) == 0


def test_a_queue_is_added_while_a_task_runs(served: Site) -> None:
    running, waiting = served.begin("wait", "added"), served.send("add", 1, queue="extra")
    served.app.control.add_consumer("extra")
    assert outcome(waiting) == ("SUCCESS", 1)
    served.open("added")
    assert len(ended_job(running).raw["attempts"]) == 1


def test_a_repeated_member_takes_over_the_claim_of_its_chord(served: Site) -> None:
    tasks, backend = served.app.tasks, served.app.backend
    member = tasks["rejects_once"].s().set(countdown=MONTH)
    result = chord([member], tasks["add"].s(), app=served.app).delay()
    backend.client.set(backend.get_key_for_group(result.parent.id, ".c"), "of a dead process")
    client.job(jobs_of(result.parent.results[0])[0].id).run_now()
    assert outcome(result) == ("SUCCESS", 1)


def test_a_rate_limit_spaces_the_starts(served: Site) -> None:
    began = time.time()
    results = [served.send("limited") for _ in range(4)]
    assert max(outcome(one)[1] for one in results) - began > 0.9


def test_an_unknown_task_waits_for_its_worker(served: Site) -> None:
    result = served.send("new", 7)
    outcome(served.send("add", 1))
    assert (result.state, jobs_of(result)[0].attempt) == ("PENDING", 0)
    worker = served.worker("-P solo -Q celery", NEW_TASK="1")
    assert outcome(result) == ("SUCCESS", 7)
    worker.terminate()
    assert worker.wait(PATIENCE) == 0


def test_tasks_that_have_waited_for_a_worker_are_not_redelivered(site: Site) -> None:
    results = [site.send("Nightly report für alle", countdown=delay) for delay in (None, 1)]
    until(lambda: jobs_of(results[1])[0].state == "pending")
    site.worker("-P solo")
    assert [outcome(one)[1][2] for one in results] == [False, False]


def test_a_backlog_keeps_its_priorities_and_revocations(site: Site) -> None:
    revoked = [site.send("mark", "revoked", countdown=delay) for delay in (0, MONTH)]
    site.app.control.revoke([one.id for one in revoked])
    results = [site.send("mark", number, priority=number) for number in (9, 0, 5)]
    site.worker("-c 1 --prefetch-multiplier 1 --max-tasks-per-child 1")
    assert len({outcome(one) for one in results}) == 3  # Each has run in another process.
    assert {(ended_job(one).result["state"], one.state) for one in revoked} == {("REVOKED",) * 2}
    assert site.noted("mark") == [[0], [5], [9]]


def test_a_killed_worker_repeats_only_tasks_with_acks_late(site: Site) -> None:
    worker = site.worker()
    late, early = site.begin("wait_late", "late"), site.begin("wait", "early")
    reserved = site.send("mark", "reserved")
    until(lambda: ask(site, "reserved"))
    site.worker("-P threads -c 3")
    time.sleep(8)  # Longer than the lease.
    assert site.noted("began") == [["late"], ["early"]]
    kill(worker)
    site.open("late")
    assert outcome(late) == ("SUCCESS", "opened")
    assert (outcome(early), ended_job(early).state) == (("FAILURE", "WorkerLostError"), "failed")
    assert outcome(reserved)[0] == "SUCCESS"
    assert site.noted("began") == [["late"], ["early"], ["late"]]
    site.open("early")
    client.job(jobs_of(early)[0].id).retry()
    assert ended_job(early).state == "completed"


@pytest.mark.parametrize("name", ["wait", "wait_late"])
def test_a_chord_goes_on_if_a_worker_dies_after_storing_a_result(tmp_path: Path, name: str) -> None:
    with Site(tmp_path, {"lease": "6s"}, worker_deduplicate_successful_tasks=True) as site:
        app, worker = site.app, site.worker("-c 1")
        task = app.tasks[name].s("never")
        member = task.freeze()
        last = chord([task], app.tasks["add"].s(), app=app).delay()
        job = client.job(jobs_of(member)[0].id)
        until(lambda: job.get().raw["checkpoint"] if name == "wait" else site.noted("began"))
        app.backend.store_result(member.id, 7, "SUCCESS")
        kill(worker)
        site.worker("-P solo")
        assert (ended_job(member).result["state"], outcome(last)) == ("SUCCESS", ("SUCCESS", 7))


@pytest.mark.parametrize("is_dismissed", [False, True])
def test_a_task_that_keeps_killing_its_worker_fails_in_the_backend_too(
    tmp_path: Path, is_dismissed: bool
) -> None:
    with Site(tmp_path, {"lease": "3s"}) as site:
        result = site.send("kills_its_worker", link_error=site.app.tasks["mark"].si("errback"))
        for _ in range(4):
            site.celery("worker -P solo").wait(PATIENCE)
        assert (ended_job(result).raw["error"]["name"], result.state) == ("AttemptLost", "PENDING")
        if is_dismissed:
            assert client.request("POST", "/jobs/dismiss", {"ids": [ended_job(result).id]})["done"]
        site.worker("-P solo")
        assert outcome(result) == ("FAILURE", "TaskError")
        assert "Several workers have died" in str(ended_job(result).error)
        until(lambda: site.noted("mark", "errback"))
        site.open("mended")
        client.job(jobs_of(result)[0].id).retry()
        assert ended_job(result).state == "completed"


@pytest.mark.parametrize(("losses", "is_retried"), [(16, True), (17, False), (160, False)])
def test_a_loss_that_no_worker_can_report_is_given_up(
    losses: int, is_retried: bool, caplog: pytest.LogCaptureFixture
) -> None:
    nodes = mock.Mock()
    nodes.request.return_value = {"failures": [{"id": "f", "error": {"name": "AttemptLost"}}]}
    nodes.jobs.return_value = [{"id": "j", "attempts": [{"outcome": "lost"}] * losses}]
    _hand_back(nodes, "celery")
    assert (nodes.request.call_args.args[1] == "/jobs/retry") == is_retried
    assert ("No worker survives" in caplog.text) != is_retried


def test_a_warm_shutdown_ends_its_task_and_gives_the_others_back(site: Site) -> None:
    worker = site.worker("-c 1")
    running, reserved = site.begin("wait_late", "gate"), site.send("mark", "reserved")
    until(lambda: ask(site, "reserved"))
    worker.terminate()
    until(lambda: jobs_of(reserved)[0].state == "pending")
    site.open("gate")
    assert worker.wait(PATIENCE) == 0
    assert (jobs_of(running)[0].state, site.noted("mark")) == ("completed", [])


def test_a_worker_goes_on_after_it_has_given_back_many_tasks(site: Site) -> None:
    """Celery skips them by recursion, of which Python allows about 500 rounds."""
    site.worker("-c 1 --prefetch-multiplier 601")
    site.begin("wait", "gate")
    (job,) = jobs_of(site.send("mark", "given back"))
    client.submit_many([{"name": job.name, "payload": job.payload, "queue": job.queue}] * 599)
    until(lambda: len(ask(site, "reserved")) == 600)
    site.app.control.cancel_consumer("celery", reply=True, limit=1, timeout=PATIENCE)
    site.open("gate")
    assert outcome(site.send("add", 1, queue="eilige Post")) == ("SUCCESS", 1)
    assert site.noted("mark") == []


def test_a_cold_shutdown_is_like_a_killed_worker(site: Site) -> None:
    worker = site.worker()
    late, early = site.begin("wait_late", "late"), site.begin("wait", "early")
    until(lambda: len(ask(site, "active")) == 2)
    worker.send_signal(signal.SIGQUIT)
    worker.wait(PATIENCE)
    site.open("late")
    site.worker("-P solo")
    assert (ended_job(late).state, late.state) == ("completed", "SUCCESS")
    assert (ended_job(early).state, early.state) == ("failed", "FAILURE")


def test_a_frozen_worker_starts_no_task_that_it_has_lost(site: Site) -> None:
    worker = site.worker("-c 1")
    site.begin("wait_late", "gate")
    reserved = site.send("mark", "lost")
    until(lambda: ask(site, "reserved"))
    worker.send_signal(signal.SIGSTOP)
    site.open("gate")
    until(lambda: jobs_of(reserved)[0].state == "pending")
    client.job(jobs_of(reserved)[0].id).cancel()
    worker.send_signal(signal.SIGCONT)
    outcome(site.send("mark", "next"))
    assert site.noted("mark") == [["next"]]


def test_stopping_tasks_in_threads(site: Site) -> None:
    site.worker("-P threads -c 1")
    running = site.begin("wait", "gate")
    cancelled, revoked = site.send("mark", 1), site.send("mark", 2)
    until(lambda: len(ask(site, "reserved")) == 2)
    site.app.control.revoke(revoked.id, terminate=True, reply=True, limit=1, timeout=PATIENCE)
    for one in (running, cancelled):
        client.job(jobs_of(one)[0].id).cancel()
    assert ended_job(running).state == ended_job(cancelled).state == "cancelled"
    assert f"The task {running.id} goes on" in site.log()
    site.open("gate")
    assert ended_job(revoked).result["state"] == outcome(cancelled)[0] == "REVOKED"
    client.job(jobs_of(running)[0].id).retry()
    assert ended_job(running).state == "completed"
    assert (len(site.noted("began")), site.noted("mark")) == (2, [])


def test_cancelling_a_task_in_a_full_pool_of_greenlets(site: Site) -> None:
    pytest.importorskip("gevent")
    worker = site.worker("-P gevent -c 1")
    running, reserved = site.begin("wait", "never"), site.send("add", 1)
    until(lambda: ask(site, "reserved"))
    client.job(jobs_of(running)[0].id).cancel()
    assert (outcome(running)[0], ended_job(running).state) == ("REVOKED", "cancelled")
    assert outcome(reserved) == ("SUCCESS", 1)
    worker.terminate()
    assert worker.wait(PATIENCE) == 0


def test_a_worker_outlasts_an_outage_of_the_result_backend(tmp_path: Path) -> None:
    (results := tmp_path / "results").mkdir()
    with Site(tmp_path, result_backend=f"file://{results}") as site:
        worker = site.worker("-P solo")
        outcome(site.send("add", 1))
        away = results.rename(tmp_path / "away")
        expired = site.send("add", 1, expires=-1)
        until(lambda: "FileNotFoundError" in site.log())
        away.rename(results)
        assert ended_job(expired).result["state"] == expired.state == "REVOKED"
        assert worker.poll() is None


def test_a_revocation_leaves_the_jobs_of_others(site: Site, tmp_path: Path) -> None:
    with Site(tmp_path) as other:
        result = other.send("add", 1, countdown=MONTH)
    client.submit("other", queue=f"{site.prefix}celery", tags=[result.id], delay="1d")
    site.app.control.revoke(result.id)
    assert [(job.state, job.raw["tags"]) for job in jobs_of(result)] == [
        ("scheduled", [result.id])
    ] * 2


def test_beat_and_the_rpc_backend(tmp_path: Path) -> None:
    schedule = {"tick": {"task": "mark", "args": ["tick"], "schedule": 0.5}}
    with Site(tmp_path, result_backend="rpc://", beat_schedule=schedule) as site:
        site.worker(f"-c 1 -B -s {tmp_path}/beat")
        assert site.send("add", 1, 2).get(PATIENCE) == 3
        assert outcome(site.send("flaky", 1)) == ("SUCCESS", 1)
        until(lambda: site.noted("mark", "tick"))


def test_inspect_scheduled_asks_once_for_all_queues_without_delayed_tasks(site: Site) -> None:
    with site.app.connection() as connection:
        queues = [Queue(f"tenant-{number}") for number in range(14)]
        panel = mock.MagicMock()
        panel.consumer.task_consumer = mock.Mock(channel=connection.channel(), queues=queues)
        nodes = connection.transport.nodes
        with mock.patch.object(nodes, "call", wraps=nodes.call) as call:
            assert Panel.data["scheduled"](panel) == []
        assert call.call_count == 1


def test_a_late_reply_is_not_counted_for_the_next_command(
    served: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    control = served.app.control
    until(lambda: control.ping(["w0@test"]))
    # kombu makes a reader's id from the address of an object, which Python often uses again.
    reader = str(uuid.uuid4())
    monkeypatch.setattr("kombu.pidbox.oid_from", lambda _: reader)
    with mock.patch("orrery.celery._transport.take_reply", side_effect=TimeoutError):
        assert control.ping(["w0@test"], timeout=PATIENCE) == []
    until(lambda: list(client.jobs(tag=reader, state="scheduled")))
    assert control.ping(["w0@test"], timeout=PATIENCE) == [{"w0@test": {"ok": "pong"}}]


def test_a_channels_client_tells_a_queues_length_as_that_of_redis_does(tmp_path: Path) -> None:
    def observe(broker: str) -> object:
        with Site(tmp_path, broker_url=broker) as site, site.app.connection() as connection:
            for priority in (0, 0, 6):
                site.send("add", 1, priority=priority)
            redis = connection.channel().client
            lists = ["celery", *(f"celery\x06\x16{priority}" for priority in (3, 6, 9))]
            return redis.ping(), sum(map(redis.llen, lists)), redis.llen("other")

    assert observe(ORRERY) == observe(REDIS) == (True, 3, 0)


def test_a_channels_client_names_what_it_lacks(site: Site) -> None:
    with site.app.connection() as connection:
        redis = connection.channel().client
        with pytest.raises(AttributeError, match="only llen and ping, not lrange"):
            redis.lrange("celery", 0, -1)


def test_a_purge_leaves_other_jobs(site: Site) -> None:
    site.send("add", 1)
    with site.app.connection() as connection:
        assert connection.default_channel.queue_declare("celery", passive=True).message_count == 1
    other = client.submit("other", queue=f"{site.prefix}celery")
    assert (site.app.control.purge(), other.get().state) == (1, "pending")


@pytest.mark.parametrize("countdown", [None, MONTH])
def test_a_purge_warns_once_if_it_deletes_delayed_tasks(
    site: Site, countdown: int | None, caplog: pytest.LogCaptureFixture
) -> None:
    client.submit("other", queue=f"{site.prefix}celery", delay="1d")
    for _ in range(2):
        site.send("add", 1, countdown=countdown)
    assert site.app.control.purge() == 2
    assert caplog.text.count("queue celery also deletes") == bool(countdown)


def test_a_worker_names_the_settings_that_have_no_effect(tmp_path: Path) -> None:
    options = {"visibility_timeout": 60, "socket_timeout": 5, "lease": "6s", "max_retries": 3}
    with Site(tmp_path, options, worker_cancel_long_running_tasks_on_connection_loss=True) as site:
        site.worker("-P solo")
        assert site.log().count("options: socket_timeout, visibility_timeout.") == 1
        assert site.log().count("Orrery ignores worker_cancel_long_running_tasks") == 1


def test_only_an_ignored_setting_is_named_and_only_once(
    site: Site, caplog: pytest.LogCaptureFixture
) -> None:
    warn_of_ignored_settings(site.app.conf)
    assert caplog.text == ""
    site.app.conf.broker_transport_options["confirm_publish"] = True
    for _ in range(2):
        warn_of_ignored_settings(site.app.conf)
    assert caplog.text.count("confirm_publish") == 1


def test_a_chord_that_may_stall_is_named(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    with Site(tmp_path, result_backend="cache+memory://") as site:
        request = mock.Mock(id="member", group="group-7", task=site.app.tasks["add"])
        tell_of_success(request)
    assert "Check that the callback of its chord group-7 runs" in caplog.text


def test_a_repeated_publication_makes_one_job(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    submit, losses = orrery.Client.submit, [orrery.UnreachableError("the answer is lost")] * 2

    def losing(*args: Any, **options: Any) -> None:
        submit(*args, **options)
        if losses:
            raise losses.pop()

    monkeypatch.setattr(orrery.Client, "submit", losing)
    result = site.send("add", 1, orrery_tenant="Acme GmbH", countdown=-1)
    assert (len(jobs_of(result)), losses) == (1, [])


@pytest.mark.parametrize("size", [2_000_000, 30_000_000])
def test_an_oversized_message_is_refused(site: Site, size: int) -> None:
    with pytest.raises(OperationalError, match=r"limits\.valueKiB"):
        site.send("echo", "x" * size)


def test_a_node_that_is_away(tmp_path: Path) -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        away = f"http://127.0.0.1:{unused.getsockname()[1]}"
        with Site(tmp_path, broker_url=f"{away};{ORRERY}") as site:
            assert len(jobs_of(site.send("add", 1))) == 1
        site = Site(tmp_path, broker_url=[away, f"{away}/other"], broker_connection_timeout=1)
        with site, pytest.raises(OperationalError, match="broker_url"):
            site.send("add", 1)


@pytest.mark.parametrize(
    ("settings", "options", "named"),
    [
        ({"task_protocol": 1}, {}, "task_protocol"),
        ({"task_queues": [Broadcast("all")]}, {"queue": "all"}, "task_queues"),
        ({}, {"exchange": "news", "routing_key": "sport"}, "task_queues"),
        ({"broker_use_ssl": True}, {}, "broker_use_ssl"),
        ({"broker_url": ORRERY.replace("//", "//:secret@")}, {}, "ORRERY_KEY"),
    ],
)
def test_a_refusal_names_the_setting(
    tmp_path: Path, settings: Any, options: Any, named: str
) -> None:
    with Site(tmp_path, **settings) as site, pytest.raises(ImproperlyConfigured, match=named):
        site.send("add", 1, **options)
