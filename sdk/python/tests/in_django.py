"""Jobs reach the thread that has Django's connection. test_testing.py runs this in a process."""

import contextlib
import re
import secrets
import uuid
from pathlib import Path
from typing import Any
from unittest import mock

import django
import pytest
from asgiref.sync import async_to_sync, sync_to_async
from django.conf import settings
from django.core.management import CommandError, call_command
from django.db import connection, transaction
from django.http import Http404, StreamingHttpResponse
from django.test import AsyncClient, Client, override_settings
from django.urls import path

import orrery
import orrery.django.testing
from orrery.testing import TestNode

# Another thread would have another database, without the table.
settings.configure(
    INSTALLED_APPS=["orrery.django"],
    DATABASES={
        alias: {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
        for alias in ("default", "orders")
    },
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


@orrery.task
def store(text: str) -> None: ...


def test_a_job_waits_for_the_commits_of_all_databases(
    orrery_node: TestNode, caplog: pytest.LogCaptureFixture
) -> None:
    with transaction.atomic(using="orders"):
        read.delay_on_commit()
        with transaction.atomic():
            read.delay_on_commit()
        transaction.set_rollback(True, using="orders")
    with transaction.atomic():
        with transaction.atomic(using="orders"):
            store.delay_on_commit("in both")
        orrery_node.assert_not_submitted(read)
        before = len(orrery_node.submitted())
    assert len(orrery_node.submitted()) == before + 1
    store.delay_on_commit("without a transaction")
    with pytest.raises(orrery.UnsendableError), transaction.atomic(using="orders"):
        store.options(priority=10).delay_on_commit("")
    assert (len(orrery_node.submitted()), caplog.text) == (2, "")


def test_a_savepoint_of_another_database_drops_only_its_own_job(orrery_node: TestNode) -> None:
    with transaction.atomic(), transaction.atomic(using="orders"):
        store.delay_on_commit("kept")
        with transaction.atomic(using="orders"):
            read.delay_on_commit()
            transaction.set_rollback(True, using="orders")
    orrery_node.assert_submitted(store, "kept")
    orrery_node.assert_not_submitted(read)


def test_djangos_on_commit_ignores_the_other_database(orrery_node: TestNode) -> None:
    with transaction.atomic(using="orders"):
        with transaction.atomic():
            transaction.on_commit(lambda: store.delay("a"), using="default")
        transaction.set_rollback(True, using="orders")
    orrery_node.assert_submitted(store, "a")


def test_a_manual_transaction_is_refused_because_django_never_tells_its_commit(
    orrery_node: TestNode,
) -> None:
    for alias in ("default", "orders"):
        transaction.set_autocommit(False, using=alias)
        try:
            with pytest.raises(transaction.TransactionManagementError, match="manual transaction"):
                store.delay_on_commit("a")
        finally:
            transaction.rollback(using=alias)
            transaction.set_autocommit(True, using=alias)
    orrery_node.assert_not_submitted()


def test_the_flag_timeout_wins_over_the_setting() -> None:
    for flags, timeout in [([], "1m"), (["--timeout=2m"], "120000ms")]:
        with (
            override_settings(ORRERY={"TIMEOUT": "1m"}),
            mock.patch("orrery.Worker.run", autospec=True) as run,
        ):
            call_command("orrery_worker", *flags)
        declared = run.call_args.args[0]._description["handlers"]
        assert [one["timeout"] for one in declared if one["name"] == store.name] == [timeout]


def test_an_unknown_keyword_of_the_test_node_names_the_upgrade_page() -> None:
    with pytest.raises(TypeError, match=r"'inherit_retry'.*docs/upgrades\.md"):
        orrery.django.testing.TestNode(inherit_retry=True)  # type: ignore[call-arg]


def test_a_projects_mock_of_on_commit_gets_the_submission(orrery_node: TestNode) -> None:
    at_once = mock.patch("django.db.transaction.on_commit", lambda callback: callback())
    with at_once, transaction.atomic():
        store.delay_on_commit("a")
        orrery_node.assert_submitted(store, "a")


def test_a_wrong_job_is_refused_before_the_commit(orrery_node: TestNode) -> None:
    mistakes: list[Any] = [
        {"priority": 10},
        {"queue": "a b"},
        {"delay": "soon"},
        {"timeout": "8d"},
        {"tags": "mail"},
        {"delay": "1s", "debounce": {"key": "a", "wait": "1s"}},
        {"run_at": "2090-01-02T00:00:00Z", "expires": "2090-01-01T00:00:00Z"},
        {"retry": {"attempts": 0}},
        {"concurrency_key": ""},
        {"unique": {"key": ""}},
        {"unique": {"key": "a"}, "idempotency_key": "a"},
        {"signal": {"name": "go"}},
        {"unique": {"key": "a"}, "signal": "go"},
        {"unique": {"key": "a"}, "signal": {"name": "a b"}},
        {"unique": {"key": "a"}, "signal": {"name": "go"}, "id": "a"},
        {"unique": {"key": "a", "window": "1h"}, "signal": {"name": "go"}},
        {"unique": {"key": "a"}, "signal": {"name": "go", "body": "x" * 70_000}},
    ]
    with transaction.atomic():
        for options in mistakes:
            with pytest.raises(orrery.UnsendableError, match="would be refused"):
                store.options(**options).delay_on_commit("")
        with pytest.raises(orrery.UnsendableError, match="2097152 bytes"):
            store.delay_on_commit(secrets.token_urlsafe(2_000_000))
        with pytest.raises(orrery.UnsendableError, match="idempotency key"):
            store.options(idempotency_key="a\nb").delay_on_commit("")
    orrery_node.assert_not_submitted()


def test_a_signal_is_sent_after_the_commit() -> None:
    options: Any = {"unique": {"key": "a"}, "signal": {"name": "go"}, "idempotency_key": "a"}
    with mock.patch.object(orrery.Client, "submit") as submit:
        with transaction.atomic():
            store.options(**options).delay_on_commit("")
            submit.assert_not_called()
        assert submit.call_args.kwargs == options


def test_a_time_as_text_passes_that_check(orrery_node: TestNode) -> None:
    times: list[Any] = [" 00:00:00.5 UTC", "t00:00:00.500000001z", "T01:00:00,5+0100"]
    with transaction.atomic():
        for time in times:
            store.options(run_at="2090-01-01" + time).delay_on_commit("")
    read_as = [job.options["run_at"].isoformat() for job in orrery_node.submitted()]
    assert read_as == ["2090-01-01T00:00:00.500000+00:00"] * 3


def test_a_wrong_url_raises_after_the_commit(orrery_node: TestNode) -> None:
    no_node = mock.patch.object(orrery.Client, "submit", side_effect=orrery.RefusedError(404, {}))
    with no_node, pytest.raises(orrery.RefusedError), transaction.atomic():
        store.delay_on_commit("")


def test_a_refusal_after_the_commit_spares_the_other_jobs(
    orrery_node: TestNode, caplog: pytest.LogCaptureFixture
) -> None:
    unique = store.options(unique={"key": "a"})
    with transaction.atomic():
        unique.delay_on_commit("first")
        unique.delay_on_commit("second")
        store.apply_async_on_commit(["third"], countdown=1)
    assert [job.payload["text"] for job in orrery_node.submitted()] == ["first", "third"]
    assert "store was refused after its transaction" in caplog.text
    with pytest.raises(orrery.RefusedError, match="409"):
        unique.delay_on_commit("without a transaction")


submissions: list[orrery.Submission] = []
track = submissions.append


def test_a_hook_hears_of_a_job_at_the_commit(orrery_node: TestNode) -> None:
    with override_settings(ORRERY={"ON_SUBMIT": [f"{__name__}.track"], "CALLS": "celery"}):
        with transaction.atomic():
            store.delay_on_commit("a")
            assert not submissions
        assert [(one.id, one.args) for one in submissions] == [
            (orrery_node.submitted()[0].id, ("a",))
        ]
        assert orrery.chord([read.s()], read.si()).delay().get() == read.delay().get() == 7  # type: ignore[comparison-overlap]
    read.delay()
    assert len(submissions) == 3
    with (
        override_settings(ORRERY={"ON_SUBMIT": ["no.such"]}),
        pytest.raises(CommandError, match="ON_SUBMIT"),
    ):
        call_command("check")


def test_the_settings_that_keep_celerys_behaviour(orrery_node: TestNode) -> None:
    untyped: Any = store
    like_celery = {"IDS": "uuid", "ARGUMENT_CHECKS": "warn", "DELIVERY": "at-most-once"}
    with override_settings(ORRERY=like_celery):
        assert uuid.UUID(untyped.delay(7).id).version == 7
    orrery_node.assert_submitted(store.options(delivery="at-most-once"), 7)
    with pytest.raises(TypeError, match="annotation"):
        untyped.delay(7)
    for wrong in ({"IDS": "UUID"}, {**like_celery, "RETRY": {"attempts": 2}}):
        with override_settings(ORRERY=wrong), pytest.raises(CommandError, match="E002"):
            call_command("check")


def test_a_removed_setting_is_refused_with_the_upgrade_page() -> None:
    with override_settings(ORRERY={"STRICT": True, "DEFAULTS": "0.10"}):
        call_command("check")
    for wrong in ({"STRICT": False}, {"DEFAULTS": "0.9"}, {"ON_COMMIT": "all"}):
        with override_settings(ORRERY=wrong), pytest.raises(CommandError, match="docs/upgrades"):
            call_command("check")


def test_defaults_that_are_a_number_are_explained() -> None:
    hint = r"in quotes: as a number, it is 0\.1"
    with override_settings(ORRERY={"DEFAULTS": 0.10}), pytest.raises(CommandError, match=hint):
        call_command("check")


def test_a_wait_that_would_roll_back_a_step_is_refused() -> None:
    """Django's `TestCase` has a transaction around the test."""
    answers: list[str] = []

    def write() -> None:
        answers.extend(["1", "declined"])
        connection.cursor().execute('update seven set "7" = 7')

    @orrery.handler
    def order(ctx: orrery.Context, backoff: str) -> None:
        ctx.step("before", read.function)
        ctx.sleep("1h")
        with transaction.atomic():
            ctx.step("order", write)
            ctx.step("read", read.function)
            ctx.step("pay", lambda: int(answers.pop()), retry={"base": backoff})
        ctx.sleep("1h")

    for around in (contextlib.nullcontext(), transaction.atomic()):
        with around, TestNode(eager=True) as node:
            assert node.client.submit(order, "1s").get().state == "completed"
            with pytest.raises(orrery.WaitRefusedError, match='rolls back "order"'):
                node.client.submit(order, "1m")


def test_a_wait_may_roll_back_steps_that_have_written_nothing() -> None:
    work = {
        "nothing": lambda: None,
        "read": transaction.atomic()(read.function),
        "on commit": lambda: store.delay_on_commit(""),
        "by the driver": lambda: connection.connection.execute("delete from seven").rowcount,
    }

    @orrery.handler
    def look(ctx: orrery.Context, name: str) -> None:
        with transaction.atomic():
            ctx.step(name, work[name])
            ctx.sleep("1h")

    with TestNode(eager=True) as node:
        for name in ("nothing", "read"):
            assert node.client.submit(look, name).get().state == "completed"
        for name in ("on commit", "by the driver"):
            with pytest.raises(orrery.WaitRefusedError, match=f'rolls back "{name}"'):
                node.client.submit(look, name)


def test_the_write_of_a_failed_try_counts_when_a_later_try_completes() -> None:
    tries: list[object] = []

    def create_once() -> None:
        if not tries:
            tries.append(connection.cursor().execute("insert into seven values (7)"))
            raise ConnectionError

    @orrery.handler
    def create(ctx: orrery.Context, _: object) -> None:
        with transaction.atomic():
            ctx.step("create", create_once, retry={"base": "1s"})
            ctx.sleep("1h")

    with TestNode(eager=True) as node, pytest.raises(orrery.WaitRefusedError):
        node.client.submit(create, None)


def test_the_replay_command_fails_if_a_job_would_stray(
    orrery_node: TestNode, capsys: pytest.CaptureFixture[str]
) -> None:
    def exit_code(*flags: str) -> int:
        with pytest.raises(CommandError) as failure:
            call_command("orrery_replay", *flags)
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


@orrery.handler
def converse(ctx: orrery.Context, _: None) -> None:
    ctx.step("ask", ctx.emit, "may I?")
    ctx.wait_for("answer")


@pytest.mark.filterwarnings("error")
def test_the_view_of_the_manual_streams_under_wsgi_and_asgi(orrery_node: TestNode) -> None:
    """The job ends only when the browser has had its chunk, so no body may be held back."""
    page = (Path(__file__).parents[3] / "docs/python/workflows.md").read_text()
    scope: dict[str, Any] = {"__name__": "views", "orrery": orrery, "is_users_job": lambda *_: True}
    scope |= {"Http404": Http404, "StreamingHttpResponse": StreamingHttpResponse}
    exec(re.findall(r"```python\n(def answer_stream.*?)```", page, re.DOTALL)[0], scope)
    urls = type("Urls", (), {"urlpatterns": [path("<job_id>", scope["answer_stream"])]})
    body = b""

    def receive(job_id: str, piece: bytes) -> None:
        nonlocal body
        body += piece
        if b'"may I?"' in piece:
            orrery_node.client.job(job_id).signal("answer")

    def under_wsgi(job_id: str, headers: dict[str, str]) -> Any:
        response: Any = Client().get(f"/{job_id}", headers=headers)
        for piece in response:
            receive(job_id, piece)
        return response

    async def under_asgi(job_id: str, headers: dict[str, str]) -> Any:
        response: Any = await AsyncClient().get(f"/{job_id}", headers=headers)
        if response.status_code != 204:  # Django's test client replaces that body with a list.
            async for piece in response:
                receive(job_id, piece)
        return response

    with override_settings(ROOT_URLCONF=urls, ALLOWED_HOSTS=["testserver"]):
        for get in (under_wsgi, async_to_sync(under_asgi)):
            job_id = orrery_node.client.submit(converse, None).id
            assert get(job_id, {})["content-type"] == "text/event-stream"
            (end_id,) = re.findall(r"event: end\nid: (.+)\n", body.decode())
            body = b""
            assert get(job_id, {"Last-Event-ID": end_id}).status_code == 204
            assert (get("missing", {}).status_code, body) == (404, b"")
