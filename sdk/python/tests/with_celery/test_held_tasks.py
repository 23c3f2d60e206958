"""A worker gives back only what it won't run, and announces the limits that it meets."""

import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from broker_site import PATIENCE, Site, client, ended_job, jobs_of, outcome, until
from celery import chord

WORKER = "--include held_tasks -c 1 -Q celery"


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path, {"lease": "6s"}) as site:
        yield site


def command(site: Site, name: str, **arguments: object) -> Any:
    control = site.app.control
    return control.broadcast(name, arguments, reply=True, limit=1, timeout=PATIENCE)[0]["w0@test"]


def received(site: Site, count: int) -> None:
    until(lambda: len(site.noted("signal", "task_received")) >= count)


def states(results: list[Any]) -> list[str]:
    return [jobs_of(one)[0].state for one in results]


@pytest.mark.parametrize("pool", ["prefork", "threads", "gevent"])
def test_a_warm_shutdown_ends_a_batch_and_gives_back_its_buffer(site: Site, pool: str) -> None:
    if pool == "gevent":
        pytest.importorskip(pool)
    worker = site.worker(f"{WORKER} -P {pool} --prefetch-multiplier 10")
    results = [site.send("batch_late", number) for number in range(6)]
    received(site, 6)
    until(lambda: site.noted("began"))
    worker.terminate()
    until(lambda: any(one["state"] == "stopping" for one in workers_of(site)))
    site.open("batch")
    assert worker.wait(PATIENCE) == 0
    assert states(results) == ["completed"] * 4 + ["pending"] * 2


def workers_of(site: Site) -> list[Any]:
    workers = client.request("GET", "/workers")["workers"]
    return [one for one in workers if f"{site.prefix}celery" in one["queues"]]


@pytest.mark.parametrize("task", ["batch", "batch_late"])
def test_changes_of_queues_repeat_no_buffered_task(site: Site, task: str) -> None:
    site.open("batch")
    site.worker(f"{WORKER} --prefetch-multiplier 10")
    results = [site.send(task, number) for number in range(3)]
    received(site, 3)
    command(site, "add_consumer", queue="extra")
    command(site, "cancel_consumer", queue="celery")
    results.append(site.send(task, 3, queue="extra"))
    jobs = [ended_job(one) for one in results]
    assert [(job.state, len(job.raw["attempts"])) for job in jobs] == [("completed", 1)] * 4
    assert until(lambda: site.noted("batch")) == [[[0, 1, 2, 3]]]


def test_changes_of_queues_leave_a_rate_limit_and_the_prefetch_alone(site: Site) -> None:
    site.worker(f"{WORKER} --prefetch-multiplier 3")
    results = [site.send("hourly") for _ in range(6)]
    received(site, 4)
    for queue in ("one", "two"):
        command(site, "add_consumer", queue=queue)
    client.job(jobs_of(results[1])[0].id).cancel()
    received(site, 5)
    assert command(site, "waiting_for_rate") == [one.id for one in results[2:5]]
    assert states(results) == ["completed", "cancelled", *["running"] * 3, "pending"]


def test_only_the_tasks_of_a_cancelled_queue_go_back(site: Site) -> None:
    site.worker(f"{WORKER},extra --prefetch-multiplier 5")
    outcome(site.send("hourly"))
    results = [site.send("hourly", queue=queue) for queue in ("extra", "celery")]
    received(site, 3)
    command(site, "cancel_consumer", queue="extra")
    until(lambda: states(results) == ["pending", "running"])
    assert command(site, "waiting_for_rate") == [results[1].id]


def test_a_worker_has_more_than_a_hundred_queues(site: Site) -> None:
    site.worker(f"-P solo -Q {','.join(f'q{number}' for number in range(100))}")
    command(site, "add_consumer", queue="q100")
    results = [site.send("add", number, queue=f"q{number}") for number in (0, 99, 100)]
    assert [outcome(one)[1] for one in results] == [0, 99, 100]


@pytest.mark.parametrize("count", [4, 8], ids=["the node refuses", "the worker refuses"])
def test_a_reply_that_is_too_large_is_an_error(site: Site, count: int) -> None:
    site.worker("-c 1 --prefetch-multiplier 10")
    site.begin("wait", "gate")
    for _ in range(count):
        site.send("echo", "x" * 450_000)
    received(site, 1 + count)
    assert "limits.valueKiB" in command(site, "reserved")["error"]


def test_a_result_that_is_too_large_for_rpc_fails_its_task(tmp_path: Path) -> None:
    with Site(tmp_path, result_backend="rpc://") as site:
        site.worker(WORKER)
        with pytest.raises(Exception, match=r"limits\.valueKiB"):
            site.send("text", 2_000_000).get(PATIENCE)


def test_results_that_are_too_large_for_the_next_task_are_named(site: Site) -> None:
    site.worker(WORKER)
    app = site.app
    text, echo = app.signature("text", [900_000]), app.tasks["echo"].s()
    first = app.signature("text", [2_000_000])
    for result in (chord([text, text.clone()], echo, app=app).delay(), (first | echo).delay()):
        with pytest.raises(Exception, match=r"limits\.valueKiB.*results of all its members"):
            result.get(PATIENCE)


@pytest.mark.parametrize("ends_meanwhile", [True, False])
def test_a_stalled_worker_names_the_task_and_the_lease(site: Site, ends_meanwhile: bool) -> None:
    worker = site.worker("-c 1")
    running = site.begin("wait_late", "gate")
    until(lambda: command(site, "active"))
    worker.send_signal(signal.SIGSTOP)
    until(lambda: states([running]) == ["pending"])
    client.job(jobs_of(running)[0].id).cancel()
    if ends_meanwhile:
        site.open("gate")
    worker.send_signal(signal.SIGCONT)
    until(lambda: f"while it ran the task {running.id}" in site.log())
    assert site.log().count("raise lease in broker_transport_options") == 1
