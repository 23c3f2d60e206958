"""The default timeout beside steps."""

from typing import Any

import pytest

import orrery
from orrery.testing import TestNode


@pytest.mark.parametrize(
    ("of_node", "of_handler", "of_job", "restarts"),
    [
        ({"defaults": "0.10"}, {}, {}, True),
        ({"timeout": "10m", "steps_restart_timeout": True}, {}, {}, True),
        ({"timeout": "10m"}, {}, {}, False),
        ({"defaults": "0.10", "steps_restart_timeout": False}, {}, {}, False),
        ({"defaults": "0.10"}, {"timeout": "10m"}, {}, False),
        ({"defaults": "0.10"}, {}, {"timeout": "10m"}, False),
    ],
)
def test_a_stored_step_restarts_only_the_default_timeout(
    of_node: Any, of_handler: Any, of_job: Any, restarts: bool
) -> None:
    @orrery.handler(**of_handler)
    def two_steps(ctx: orrery.Context, payload: None) -> Any:
        return [ctx.step(name, lambda: ctx._attempt.deadline) for name in ("one", "two")]

    with TestNode(**of_node) as node:
        first, second = node.client.submit(two_steps, None, **of_job).result()
    assert (second > first) == restarts


@pytest.mark.parametrize(("timeout", "lines"), [("30m", 1), ("10m", 0)])
def test_the_log_names_a_step_whose_timeout_exceeds_its_attempts(timeout: str, lines: int) -> None:
    @orrery.handler
    def two_steps(ctx: orrery.Context, payload: None) -> None:
        for name in ("one", "two"):
            ctx.step(name, lambda: None, timeout=timeout)

    with TestNode(defaults="0.10") as node:
        job = node.client.submit(two_steps, None)
        job.result()
        assert str(job.logs()).count("ends it sooner") == lines
