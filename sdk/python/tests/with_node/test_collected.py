"""Typed items and lists on a real node. The conformance suite has the cases of all languages."""

import asyncio
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date
from typing import Any

import pytest
from rig import failure_of, result_of, until, until_waiting

import orrery
from orrery._protocol.task_settings import task_settings


@dataclass
class Event:
    day: date


EVENTS = [Event(date(2030, 1, day)) for day in (1, 2, 3)]


def days(ctx: orrery.Context, events: list[Event]) -> list[int]:
    return [event.day.day for event in events]


async def days_async(ctx: orrery.AsyncContext, events: Sequence[Event]) -> list[int]:
    return [event.day.day for event in events]


def collecting(function: Any = days) -> orrery.CollectingHandler[Event, list[int]]:
    return orrery.handler(uuid.uuid4().hex, collect={"wait": "1h", "size": 3})(function)


@pytest.mark.parametrize("function", [days, days_async])
def test_items_join_a_list_before_any_worker_has_declared_it(function: Any) -> None:
    digest = collecting(function)
    with orrery.Client() as client:
        jobs = [client.submit(digest, one, collect={"key": "ann"}) for one in EVENTS[:2]]
        assert [job.deduplicated for job in jobs] == [None, "collected"]
        assert jobs[1].get().collected == orrery.Collected("ann", count=2, size=3, open=True)
        last: orrery.NewJob = {"name": digest, "payload": EVENTS[2], "collect": {"key": "ann"}}
        assert [outcome.id for outcome in client.submit_many([last])] == [jobs[0].id]
        with orrery.Worker([digest]):
            assert result_of(jobs[1]) == [1, 2, 3]


def test_child_processes_get_each_list_once_wrapped() -> None:
    digest = collecting()
    with orrery.Client() as client:
        bare, wrong = client.submit(digest.name, EVENTS[0]), client.submit(digest.name, {"day": 1})
        whole = client.submit(digest.whole_list, EVENTS)
        with orrery.Worker([digest], processes=1):
            assert (result_of(bare), result_of(whole)) == ([1], [1, 2, 3])
            assert "InvalidPayloadError: payload[0].day" in failure_of(wrong)[1]
        assert whole.get().collected is None


def test_a_handler_submits_items_and_calls_with_whole_lists() -> None:
    digest = collecting()

    @orrery.handler(uuid.uuid4().hex)
    def parent(ctx: orrery.Context, _: None) -> list[int]:
        ctx.submit(digest, EVENTS[0], collect={"key": "ann"})
        return ctx.call(digest.whole_list, EVENTS[1:])

    handlers: list[Any] = [digest, digest.whole_list, parent]
    with orrery.Client() as client, orrery.Worker(handlers):
        assert result_of(client.submit(parent, None)) == [2, 3]
        until(lambda: any(job.collected for job in client.jobs(name=digest.name)))
        client.submit(digest, EVENTS[1], collect={"key": "ann"})
        assert result_of(client.submit(digest, EVENTS[2], collect={"key": "ann"})) == [1, 2, 3]


def test_items_are_taken_when_jobs_have_uuids(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(task_settings, "ids", "uuid")
    digest = collecting()
    with orrery.Client() as client, orrery.Worker([digest]):
        client.submit(digest, EVENTS[0])
        client.submit(digest.name, EVENTS[1])
        by_name: orrery.NewJob = {"name": digest.name, "payload": EVENTS[2]}
        by_handler: orrery.NewJob = {"name": digest, "payload": EVENTS[0]}
        whole: orrery.NewJob = {"name": digest.whole_list, "payload": []}
        outcomes = client.submit_many([by_name, by_handler, whole, by_name, by_handler])
        ids = [outcome.id or "" for outcome in outcomes]
        first, second = [1, 2, 3], [1, 3, 1]
        assert [result_of(client.job(one)) for one in ids] == [first, second, [], second, second]
        assert uuid.UUID(ids[2]).version == 7
        with pytest.raises(orrery.RefusedError, match="id: can't be used with collect"):
            client.submit(digest, EVENTS[0], id=ids[2])


def test_a_trial_replay_gets_lists() -> None:
    seen = []

    def waits(ctx: orrery.Context, events: list[Event]) -> None:
        seen.append(events)
        ctx.wait_for("go")

    digest = collecting(waits)
    with orrery.Client() as client:
        jobs = [client.submit(digest.name, EVENTS[0])]
        jobs += [client.submit(digest, event) for event in EVENTS]
        with orrery.Worker([digest]):
            for job in jobs:
                until_waiting(job, "go")
        seen.clear()
        assert orrery.Worker([digest]).replay().replayed == 2
        assert sorted(seen, key=len) == [EVENTS[:1], EVENTS]
        for job in jobs[:2]:
            client.job(job.id).cancel()


def test_a_handler_that_requires_a_key_takes_no_item_without_one() -> None:
    digest = orrery.handler(
        uuid.uuid4().hex, collect={"wait": "1h", "size": 1, "require_key": True}
    )(days)
    with orrery.Client() as client:
        with pytest.raises(orrery.RefusedError, match="a handler with requireKey forbids"):
            client.submit(digest, EVENTS[0])
        with orrery.Worker([digest]):
            assert result_of(client.submit(digest, EVENTS[1], collect={"key": "ann"})) == [2]
            with pytest.raises(orrery.RefusedError, match="declares requireKey"):
                client.submit(digest.name, EVENTS[2])


COMMANDS: list[Any] = [
    lambda job: job.cancel(),
    lambda job: job.revoke(),
    lambda job: job.run_now(),
    lambda job: job.retry(),
    lambda job: job.purge(),
    lambda job: job.update(priority=9),
    lambda job: job.signal("go"),
    lambda job: job.drop_signals("go"),
]


def test_the_handle_of_an_item_refuses_commands() -> None:
    digest = collecting()
    refusal = "would hit all items of its list"

    async def refuses_too() -> None:
        async with orrery.AsyncClient() as client:
            item = await client.submit(digest, EVENTS[0], collect={"key": "async"})
            for command in COMMANDS:
                with pytest.raises(TypeError, match=refusal):
                    await command(item)
            await client.job(item.id).cancel()

    with orrery.Client() as client, orrery.Worker([digest]):
        assert result_of(client.submit(digest.whole_list, [])) == []
        items = [client.submit(digest, EVENTS[0]), client.submit(digest.name, EVENTS[1])]
        for item in items:
            for command in COMMANDS:
                with pytest.raises(TypeError, match=refusal):
                    command(item)
        client.job(items[0].id).run_now()
        assert result_of(items[1]) == [1, 2]
    asyncio.run(refuses_too())


def test_items_with_other_options_get_another_list() -> None:
    item: Any = {"name": uuid.uuid4().hex, "payload": 1, "collect": {"wait": "1h"}}
    once = item | {"delivery": "at-most-once"}
    with orrery.Client() as client:
        ids = [outcome.id or "" for outcome in client.submit_many([item, once, item, once])]
        assert ids[:2] == ids[2:]
        lists = [client.job(one).cancel() for one in ids[:2]]
        assert [one.raw["delivery"] for one in lists] == ["at-least-once", "at-most-once"]


def test_submit_many_returns_the_warnings() -> None:
    name = uuid.uuid4().hex
    plain: Any = {"name": name, "delay": "1h"}
    dotted = plain | {"id": f"{name}/../a"}
    # A job with a key goes another way than the others.
    keyed: Any = {"name": name, "unique": {"key": name}, "signal": {"name": "go"}}
    elsewhere = keyed | {"concurrency_key": "ann"}
    with orrery.Client() as client:
        outcomes = client.submit_many([plain, dotted, keyed, elsewhere])
        assert [len(one.warnings) for one in outcomes] == [0, 1, 0, 1], outcomes
        for one in outcomes[:3]:
            client.job(one.id or "").cancel()
