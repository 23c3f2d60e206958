"""What mypy must make of `ctx.step`. It is never run; an `ignore` that isn't needed is an error."""

from collections.abc import AsyncIterator, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import IntEnum
from typing import Any, assert_type

import orrery


@dataclass
class Booking:
    id: int


class Size(IntEnum):
    SMALL = 1


def book(nights: int) -> Booking:
    return Booking(nights)


async def book_async(nights: int) -> Booking:
    return Booking(nights)


async def count() -> dict[str, list[int]] | None:
    return None


@orrery.handler
def unbook(ctx: orrery.Context, booking: Booking) -> None: ...


def in_def(ctx: orrery.Context) -> int:
    assert_type(ctx.step("plain", lambda: {"a": [1]}), dict[str, list[int]])
    assert_type(ctx.step("plain", str.upper, "a", retry={"attempts": 2}), str)
    assert_type(ctx.step("record", book, nights=1), dict[str, Any])
    assert_type(ctx.step("record", book, 1, undo=unbook), dict[str, Any])
    assert_type(ctx.step("keys", lambda: {1: "a"}), dict[str, Any])
    assert_type(ctx.step("records", lambda: [book(1)]), orrery.Json)
    assert_type(ctx.step("tuple", lambda: (1, 2)), orrery.Json)
    assert_type(ctx.step("enum", lambda: Size.SMALL), orrery.Json)
    assert_type(ctx.step("time", datetime.now), orrery.Json)
    assert_type(orrery.from_json(list[Booking], ctx.step("all", lambda: [book(1)])), list[Booking])
    ctx.step("undo", book, 1, undo={"name": unbook, "payload": lambda one: one, "queue": "q"})
    ctx.step("argument", book, "1")  # type: ignore[arg-type]
    ctx.step("argument", book, "1", undo=unbook)  # type: ignore[arg-type, call-arg]
    ctx.step("option", book, 1, retry={"attempts": "2"})  # type: ignore[arg-type, call-arg]
    ctx.step("option", book, 1, undo=book)  # type: ignore[arg-type, call-arg]
    return ctx.continue_as_new(1)


async def with_asyncio(ctx: orrery.AsyncContext) -> None:
    assert_type(await ctx.step("plain", count), dict[str, list[int]] | None)
    assert_type(await ctx.step("plain", str.upper, "a"), str)
    assert_type(await ctx.step("record", book_async, 1), dict[str, Any])
    assert_type(await ctx.step("record", book_async, 1, undo="unbook"), dict[str, Any])
    assert_type(await ctx.step("record", book, 1, retry={}), dict[str, Any])
    assert_type(await ctx.step("time", datetime.now), orrery.Json)
    ctx.continue_as_new(1)


@orrery.task(queue="mail")
def remind(user: int, *, force: bool = False) -> Booking:
    return Booking(user)


@orrery.task
async def remind_async(user: int) -> str:
    return ""


async def with_tasks(ctx: orrery.AsyncContext) -> None:
    assert_type(remind(1), Booking)
    assert_type(remind.delay(1, force=True).result(), Booking)
    assert_type(remind.options(delay="5m").delay(1).result(), Booking)
    assert_type(await remind_async(1), str)
    assert_type(remind_async.delay(1).result(), str)
    assert_type(await (await remind_async.delay_async(1)).result(), str)
    assert_type(await ctx.call(remind, remind.payload(1)), Booking)
    remind.delay("1")  # type: ignore[arg-type]
    remind.delay_on_commit(1, True)  # type: ignore[call-arg]
    remind.options(priority="high")  # type: ignore[arg-type]
    remind.options(priority=1).delay()  # type: ignore[call-arg]


@orrery.task
def confirm(booking: Booking, note: str) -> str:
    return note


@orrery.task
def complain(request: Any, error: Exception, traceback: None, user: int) -> None: ...


def with_signatures(client: orrery.Client) -> None:
    assert_type(remind.s(1).set(countdown=5).delay().get(), Booking)
    assert_type((remind.s(1) | confirm.s("hello")).on_error(complain.s(1)).delay().get(), str)
    assert_type(orrery.chord([remind.si(1)], remind_async.si(1)).delay().get(), str)
    assert_type(orrery.group(remind.s(n) for n in range(2)).delay(), orrery.GroupResult)
    assert_type(remind.apply_async((1,)).status, str)
    job: orrery.NewJob = remind.s(1)
    client.submit_many([job, remind.s(2)])
    assert_type(remind.delay(1), orrery.JobHandle[Booking])
    confirm.s(7)  # type: ignore[call-overload]
    confirm.si("hello")  # type: ignore[arg-type, call-arg]
    remind.s(1).set(countdown="5")  # type: ignore[arg-type]


@orrery.handler(collect={"wait": "5m"})
def digest(ctx: orrery.Context, bookings: list[Booking]) -> int:
    return len(bookings)


@orrery.handler(queue="mail", collect={"wait": "5m", "size": 100}, priority=1)
async def digest_async(ctx: orrery.AsyncContext, bookings: Sequence[Booking]) -> str:
    return ""


def with_lists(client: orrery.Client, ctx: orrery.Context, booking: Booking) -> None:
    assert_type(digest_async, orrery.CollectingHandler[Booking, str])
    assert_type(client.submit(digest, booking, collect={"key": "ann"}).result(), int)
    assert_type(client.submit(digest.whole_list, [booking], delay="1h").result(), int)
    assert_type(ctx.call(digest.whole_list, [booking]), int)
    ctx.submit(digest_async, booking)
    client.submit(digest, [booking])  # type: ignore[misc]
    client.submit(digest.whole_list, booking)  # type: ignore[misc]
    orrery.handler(collect={"size": 100})  # type: ignore[call-overload]
    orrery.handler(collect={"wait": "5m"})(takes_one)  # type: ignore[arg-type]


def takes_one(ctx: orrery.Context, booking: Booking) -> None: ...


def with_unknown_options(options: dict[str, Any]) -> None:
    assert_type(orrery.handler(**options)(takes_one), orrery.Handler[Booking, None])


async def streams(ctx: orrery.AsyncContext, job: orrery.AsyncJobHandle[int]) -> None:
    ctx.emit("it needn't be awaited")
    assert_type(await ctx.emit(book(1)), None)
    async for event in job.stream():
        if event.type == "chunk":
            assert_type(event.step, str)
        elif event.type == "discard":
            assert_type(event.step, str | None)
        else:
            assert_type(event.state, orrery.JobState)


def lists(client: orrery.Client, other: orrery.AsyncClient, query: dict[str, str]) -> None:
    assert_type(next(client.jobs(state="failed", **query)), orrery.Job)
    assert_type(other.jobs(state="failed", **query), AsyncIterator[orrery.Job])
    assert_type(next(client.jobs(created_from=datetime.now(), order="oldest")), orrery.Job)
    assert_type(other.jobs(where=["a=1"]), AsyncIterator[orrery.Job])
    client.jobs(order="any")  # type: ignore[call-overload]
    other.jobs(created="today")  # type: ignore[call-overload]


class WithoutFilters(orrery.Client):
    def jobs(
        self,
        *,
        state: orrery.JobState | None = None,
        name: str | None = None,
        queue: str | None = None,
        tag: str | None = None,
    ) -> Iterator[orrery.Job]:
        return super().jobs(state=state, name=name, queue=queue or "mine", tag=tag)


class WithFilters(orrery.Client):
    def jobs(self, **filters: Any) -> Iterator[orrery.Job]:
        return super().jobs(order="oldest", **filters)
