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


@pytest.mark.parametrize("is_chosen", [None, True, False])
@pytest.mark.parametrize("in_steps", [False, True])
def test_a_job_that_counts_its_refusals_fails_or_is_announced(
    is_chosen: bool | None, in_steps: bool
) -> None:
    refusals: list[int] = []

    @orrery.handler(max_postponements=3)
    def refused(ctx: orrery.Context, payload: None) -> None:
        refusals.append(len(refusals))
        for key in refusals if in_steps else ():
            ctx.step("note", lambda: None, key=key)
        if not in_steps:
            ctx.checkpoint(len(refusals))
        ctx.postpone("10s")

    with TestNode(raise_failures=False, progress_resets_postponements=is_chosen) as node:
        job = node.client.submit(refused, None)
        node.advance("2m")
        error, log = job.get().error, job.logs()
    is_announced = bool(is_chosen) and not in_steps
    assert ["postponed 4 times" in line for line in log] == [True] * is_announced
    assert (error is None) == bool(is_chosen)
    if error is not None:
        assert "raise the limit" in error["message"]
        assert ("progress_resets_postponements" in error["message"]) == in_steps


@pytest.mark.parametrize(("pages", "warnings"), [(2, 1), (3, 0)])
def test_several_checkpoints_in_an_attempt_are_more_than_a_count(pages: int, warnings: int) -> None:
    @orrery.handler(max_postponements=3)
    def imports(ctx: orrery.Context, payload: None) -> None:
        first = ctx.last_checkpoint or 0
        for page in range(pages):
            ctx.checkpoint(first + page + 1)
        ctx.postpone("10s")

    with TestNode(progress_resets_postponements=True) as node:
        job = node.client.submit(imports, None)
        node.advance("2m")
        assert len(job.logs()) == warnings
