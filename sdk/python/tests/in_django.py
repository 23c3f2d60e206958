"""Jobs reach the thread that has Django's connection. test_testing.py runs this in a process."""

import contextlib

import django
import pytest
from asgiref.sync import async_to_sync, sync_to_async
from django.conf import settings
from django.core.management import CommandError, call_command
from django.db import connection, transaction

import orrery
import orrery.django.testing
from orrery.testing import TestNode

# Another thread would have another database, without the table.
settings.configure(
    INSTALLED_APPS=["orrery.django"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
)
django.setup()
connection.cursor().execute("create table seven as select 7")


@orrery.task
def read() -> int:
    with connection.cursor() as cursor:
        cursor.execute("select * from seven")
        return int(cursor.fetchone()[0])


@orrery.task
async def read_async() -> int:
    return await sync_to_async(read.function)()  # type: ignore[no-any-return]


def test_from_def_and_from_async_def() -> None:
    seen = []

    class Listener(orrery.Middleware):
        async def on_completed(self, ctx: orrery.BaseContext, result: int) -> None:
            seen.append(await read_async())

    async def in_loop() -> None:
        for task in (read, read_async):
            task.delay()
            await task.delay_async()

    with TestNode(eager=True, middleware=[Listener()]):
        read.delay()
        read_async.delay()
        async_to_sync(in_loop)()
    assert seen == [7] * 6


def test_the_fixture_is_the_projects_and_gets_a_job_on_commit(orrery_node: TestNode) -> None:
    assert isinstance(orrery_node, orrery.django.testing.TestNode)
    with transaction.atomic():
        read.delay_on_commit()
        orrery_node.assert_not_submitted()
    assert orrery_node.assert_submitted(read).result() == 7


def test_a_wait_that_would_roll_back_a_step_is_refused() -> None:
    """Django's `TestCase` has a transaction around the test."""
    answers: list[str] = []

    @orrery.handler
    def order(ctx: orrery.Context, backoff: str) -> None:
        ctx.step("before", read.function)
        ctx.sleep("1h")
        with transaction.atomic():
            ctx.step("order", lambda: answers.extend(["1", "declined"]))
            ctx.step("pay", lambda: int(answers.pop()), retry={"base": backoff})
        ctx.sleep("1h")

    for around in (contextlib.nullcontext(), transaction.atomic()):
        with around, TestNode(eager=True) as node:
            assert node.client.submit(order, "1s").get().state == "completed"
            with pytest.raises(orrery.WaitRefusedError, match='rolls back "order"'):
                node.client.submit(order, "1m")


def test_the_replay_command_fails_if_a_job_would_stray(
    orrery_node: TestNode, capsys: pytest.CaptureFixture[str]
) -> None:
    def exit_code(*flags: str) -> int:
        with pytest.raises(CommandError) as failure:
            call_command("orrery_replay", "--strict", *flags)
        return failure.value.returncode

    @orrery.handler(read_async.name)
    def earlier(ctx: orrery.Context, _: object) -> None:
        ctx.wait_for("go")

    @orrery.handler("removed")
    def removed(ctx: orrery.Context, _: object) -> None:
        ctx.wait_for("go")

    call_command("orrery_replay")
    orrery_node.client.submit(removed, None)
    orrery_node.run()
    assert exit_code() == 3
    job = orrery_node.client.submit(earlier, {"unknown": 1})
    orrery_node.run()
    assert (exit_code(), exit_code("--timeout=soon")) == (1, 2)
    assert job.id in capsys.readouterr().out
