"""A handler's `on_failure` gets the job that has failed."""

import uuid
from typing import Any

import pytest
from rig import until

import orrery
from orrery.testing import TestNode

told: dict[str, tuple[str, Any, str]] = {}


@orrery.handler("failure-notify")
def notify(ctx: orrery.Context, failed: orrery.JobFailure) -> None:
    told[failed.id] = (failed.name, failed.payload, failed.error["name"])


@orrery.task("failure-page")
def page(id: str, name: str, payload: Any, error: dict[str, Any]) -> None:
    told[id] = (name, payload, error["name"])


@orrery.handler("failure-charge", retry={"attempts": 1}, on_failure=notify)
def charge(ctx: orrery.Context, customer: int) -> None:
    raise KeyError(customer)


@orrery.task("failure-ship", retry={"attempts": 1}, on_failure="failure-page")
def ship(order: int) -> None:
    raise OSError(order)


def test_a_handler_and_a_task_get_the_failed_job() -> None:
    handlers: list[Any] = [notify, page, charge, ship]
    ids = [str(uuid.uuid4()) for _ in range(2)]
    with orrery.Client() as client, orrery.Worker(handlers):
        client.submit(charge, 2**60 + 1, id=ids[0])
        client.submit(ship.name, {"order": 7}, id=ids[1])
        until(lambda: told.keys() >= set(ids))
    assert [told[one] for one in ids] == [
        ("failure-charge", 2**60 + 1, "KeyError"),
        ("failure-ship", {"order": 7}, "OSError"),
    ]


def test_a_plain_function_is_refused() -> None:
    function: Any = print
    with pytest.raises(TypeError, match="on_failure must be a handler or its name"):
        orrery.handler(on_failure=function)


def test_the_test_node_points_to_a_real_one() -> None:
    with (
        TestNode(handlers=[charge, notify]) as node,
        pytest.raises(NotImplementedError, match=r"no option on_failure.*orrery_server"),
    ):
        node.client.submit(charge, 1)
