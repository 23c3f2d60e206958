"""A task that has become due doesn't wait for the tasks that were sent after it."""

from pathlib import Path
from typing import Any

import pytest
from broker_site import Site, client, jobs_of, outcome, until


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
