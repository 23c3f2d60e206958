"""A computed delay is rounded, and a past one means now."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

import orrery
from orrery._protocol.failure import failure_report
from orrery.testing import TestNode

PAST = timedelta(seconds=-5)


@orrery.handler
def child(ctx: orrery.Context, payload: None) -> str:
    return "done"


@orrery.handler
def parent(ctx: orrery.Context, payload: None) -> str:
    ctx.sleep(PAST)
    ctx.submit(child, None, delay=PAST)
    return ctx.call(child, None, delay=PAST)


def test_jobs_with_a_past_delay_run_now() -> None:
    with TestNode() as node:
        start = node.now
        node.client.submit_many([{"name": child, "delay": PAST}])
        assert node.client.submit(parent, None, delay=PAST).result() == "done"
        assert len(node.submitted(child)) == 3
        assert node.now == start


@pytest.mark.parametrize(
    ("after", "ms"),
    [(PAST, 0), (-0.5, 0), (1e-5, 0), (1.0106, 1011), (float("inf"), None), (True, None)],
)
def test_retry_after(after: Any, ms: int | None) -> None:
    assert failure_report(orrery.JobError("busy", retry_after=after)).get("retryAfterMs") == ms


@pytest.mark.parametrize(
    ("header", "ms"),
    [
        ("7", 7_000),
        (" 1.1", 1_100),
        ("Sun Nov  6 08:49:37 1994", 0),
        ("Fri, 31 Dec 9999 23:59:59 GMT", 3_653 * 86_400_000),
        ("2001-01-01T00:00:00Z", 0),
        ("9999-01-01T00:00:00.5+02:00", 3_653 * 86_400_000),
        ("soon", None),
        ("", None),
    ],
)
def test_retry_after_as_a_header(header: str, ms: int | None) -> None:
    assert failure_report(orrery.JobError("busy", retry_after=header)).get("retryAfterMs") == ms


@pytest.mark.parametrize(
    "header", ["90", "90.0", "Tue, 01 Jan 2030 00:01:30 GMT", "2030-01-01T00:01:30Z", "90s"]
)
def test_postpone_takes_a_header(header: str) -> None:
    start = datetime(2030, 1, 1, tzinfo=UTC)

    @orrery.handler
    def refused(ctx: orrery.Context, payload: None) -> None:
        if node.now == start:
            ctx.postpone(header)

    with TestNode(now=start) as node:
        node.client.submit(refused, None).result()
        assert node.now == start + timedelta(seconds=90)


@pytest.mark.parametrize(
    ("header", "seconds"),
    [
        *((one, 30) for one in (None, "", "soon", "-1", "5, 5", "999999999")),
        ("Fri, 31 Dec 9999 23:59:59 GMT", 30),
        ("Thu, 01 Jan 1970 00:00:00 GMT", 30),
        ("0", 30),
        ("5", 5),
    ],
)
def test_with_a_fallback_any_header_postpones_and_counts(header: Any, seconds: int) -> None:
    starts: list[datetime] = []

    @orrery.handler(max_postponements=1)
    def refused(ctx: orrery.Context, payload: None) -> None:
        starts.append(node.now)
        ctx.postpone(header, fallback="30s")

    with TestNode(now=datetime(2030, 1, 1, tzinfo=UTC)) as node:
        node.client.submit(refused, None)
        with pytest.raises(orrery.JobNotCompletedError, match="TooManyPostponements"):
            node.advance("2m")
    assert starts[1:] == [starts[0] + timedelta(seconds=seconds)]


@pytest.mark.parametrize("in_steps", [False, True])
def test_a_job_that_counts_its_refusals_fails(in_steps: bool) -> None:
    refusals: list[int] = []

    @orrery.handler(max_postponements=3)
    def refused(ctx: orrery.Context, payload: None) -> None:
        refusals.append(len(refusals))
        for key in refusals if in_steps else ():
            ctx.step("note", lambda: None, key=key)
        if not in_steps:
            ctx.checkpoint(len(refusals))
        ctx.postpone("10s")

    with TestNode(raise_failures=False) as node:
        job = node.client.submit(refused, None)
        node.advance("2m")
        error = job.get().error
    assert error is not None
    assert "raise the limit" in error["message"]
    assert len(refusals) == 4


@pytest.mark.parametrize("postpones", [False, True])
@pytest.mark.parametrize(("times", "state"), [(2, "completed"), (3, "failed")])
def test_a_setback_no_longer_counts_once_its_step_has_succeeded(
    postpones: bool, times: int, state: str
) -> None:
    calls: list[int] = []
    were_last: list[bool] = []

    @orrery.handler(max_postponements=2)
    def sends(ctx: orrery.Context, payload: None) -> None:
        def send(item: int) -> None:
            calls.append(item)
            if calls.count(item) <= times:
                if postpones:
                    ctx.postpone("1s")
                raise ConnectionError

        for item in range(4):
            ctx.step("send", send, item, key=item)
        were_last.append(ctx.is_last_attempt)

    with TestNode(raise_failures=False) as node:
        job = node.client.submit(sends, None)
        node.advance("2m")
        assert (job.get().state, were_last) == (state, [False] if times == 2 else [])
