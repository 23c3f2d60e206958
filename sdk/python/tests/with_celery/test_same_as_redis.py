"""The same calls give the same results and signals with Orrery and with Redis as the broker."""

import random
from collections import Counter
from collections.abc import Iterator
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from broker_site import ORRERY, PATIENCE, REDIS, Site, outcome, until
from celery import chain, chord


def _canvas(app: Any, draw: random.Random, depth: int) -> Any:
    """A signature that takes a number, and gives one."""
    kind = draw.choice(["chain", "chord"] if depth else ["add", "add", "flaky"])
    if kind == "add":
        options = {"countdown": draw.choice([None, 0.05]), "priority": draw.randrange(10)}
        return app.tasks["add"].s(draw.randrange(9)).set(**options)
    if kind == "flaky":
        return app.tasks["flaky"].si(draw.randrange(3))
    if kind == "chain":
        return chain(*(_canvas(app, draw, depth - 1) for _ in range(2)), app=app)
    return chord([_canvas(app, draw, 0) for _ in range(3)], app.tasks["add"].s(), app=app)


def _calls(site: Site) -> Iterator[Any]:
    values = [
        "Grüße \0 \U0001f600",
        2**70,
        Decimal("1.10"),
        datetime(2027, 1, 1, tzinfo=UTC),
    ]
    yield site.send("echo", *values, kwargs={"bytes": b"\xff"})
    yield site.send("echo", "x" * 4_000_000, compression="zlib")
    yield site.send("echo", (1, 2), serializer="pickle", argsrepr=("hidden",))
    yield site.send("echo", task_id=f"order 7 / {site.prefix}")
    yield site.send("echo", expires=datetime(2020, 1, 1, tzinfo=UTC))
    report = "Nightly report für alle"
    yield site.send(report, queue="eilige Post", headers={"colour": "red"}, countdown=0.3)
    yield site.send(report, queue="feeds", routing_key="feed.a.b")
    yield site.send(report, eta=datetime(2020, 1, 1))
    yield site.send("flaky", 2)
    yield site.send("flaky", 3)
    yield site.send("fails_once", link_error=site.app.tasks["mark"].si("errback"))
    yield from map(site.send, ["replaced", "ignored", "rejects_once"])
    for seed in range(6):
        yield (site.app.tasks["add"].s(seed) | _canvas(site.app, random.Random(seed), 2)).delay()


def _accepted(site: Site, name: str) -> Any:
    """Returns when the main process knows that the task runs. Its gate has its name."""
    result = site.begin(name, name)
    until(lambda: result.id in str(site.app.control.inspect(limit=1, timeout=PATIENCE).active()))
    return result


def _calls_of_processes(site: Site) -> Iterator[Any]:
    yield site.send("wait", "never", soft_time_limit=3)
    yield site.send("wait", "never", time_limit=3)
    for name in ("dies", "dies_late"):
        dying = _accepted(site, name)
        site.open(name)
        yield dying
    running = _accepted(site, "wait")
    running.revoke(terminate=True, signal="KILL")
    yield running


def _observe(folder: Path, broker: str, pool: str) -> object:
    folder.mkdir()
    with Site(folder, broker_url=broker, accept_content=["json", "pickle"]) as site:
        site.app.set_current()
        worker = site.worker(f"-P {pool} -c 2 --prefetch-multiplier 50", C_FORCE_ROOT="1")
        outcomes = [outcome(one) for one in list(_calls(site))]
        if pool == "prefork":
            outcomes += [outcome(one) for one in _calls_of_processes(site)]
        until(lambda: site.noted("mark", "errback"))
        inspect = site.app.control.inspect(limit=1, timeout=PATIENCE)
        answers = [inspect.ping(), inspect.registered()]
        worker.terminate()
        exit_code = worker.wait(PATIENCE)
        return outcomes, answers, exit_code, Counter(map(tuple, site.noted("signal")))


@pytest.mark.parametrize("pool", ["prefork", "threads", "solo"])
def test_results_and_signals(tmp_path: Path, pool: str) -> None:
    assert _observe(tmp_path / "orrery", ORRERY, pool) == _observe(tmp_path / "redis", REDIS, pool)
