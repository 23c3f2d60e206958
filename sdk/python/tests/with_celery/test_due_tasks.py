"""A task that has become due doesn't wait for the tasks that were sent after it."""

from pathlib import Path
from typing import Any

import pytest
from broker_site import Site, client, jobs_of, outcome, until

import orrery
from orrery.celery import _delays


@pytest.mark.parametrize("tenant", [None, "acme"])
def test_a_due_task_keeps_its_place(tmp_path: Path, tenant: str | None) -> None:
    with Site(tmp_path) as site:
        limits = {"concurrency": 1, "perKey": {"concurrency": 1}}
        client.request(
            "PUT", f"/queue/{site.prefix}celery", limits if tenant else {"paused": False}
        )

        def send(label: str, priority: int = 5, **options: Any) -> Any:
            return site.send("mark", label, priority=priority, orrery_tenant=tenant, **options)

        send("earlier")
        delayed = [send("due", countdown=2), send("unimportant", priority=9, countdown=2)]
        send("later")
        send("urgent", priority=0)
        until(lambda: all(jobs_of(one)[0].state == "pending" for one in delayed))
        site.worker("-P solo --prefetch-multiplier 1")
        outcome(delayed[1])
        order = ["urgent", "earlier", "due", "later", "unimportant"]
        assert [label for (label,) in site.noted("mark")] == order


@pytest.mark.parametrize(
    ("status", "problem", "counts"),
    [
        (400, {"detail": "keepPlace: unknown field"}, (1, 1)),
        (
            409,
            {"detail": "keepPlace needs version 0.9.0 on every node; upgrade these nodes first"},
            (1, 1),
        ),
        (
            503,
            {"detail": "keepPlace needs version 0.9.0 on every node, and the version of b is not"},
            (2, 0),
        ),
        (409, {"detail": "in other words", "needsVersion": "0.9.0"}, (1, 1)),
        (503, {"detail": "in other words", "needsVersion": "0.9.0"}, (2, 0)),
        (400, {"errors": [{"path": "keepPlace", "message": "unknown field"}]}, (1, 1)),
    ],
)
def test_an_older_node_gets_delayed_tasks_without_a_place(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
    status: int,
    problem: dict[str, Any],
    counts: tuple[int, int],
) -> None:
    submit, refusals = orrery.Client.submit, []

    def older(*args: Any, **options: Any) -> None:
        if "keep_place" in options:
            refusals.append(orrery.RefusedError(status, problem))
            raise refusals[-1]
        submit(*args, **options)

    monkeypatch.setattr(orrery.Client, "submit", older)
    monkeypatch.setattr(_delays, "_refused_at", {})
    with Site(tmp_path) as site:
        results = [site.send("add", 1, countdown=3_600) for _ in range(2)]
    assert [job.state for one in results for job in jobs_of(one)] == ["scheduled"] * 2
    assert (len(refusals), caplog.text.count("older than Orrery 0.9.0")) == counts
