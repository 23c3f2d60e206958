"""Begins a job with one version of the library, and finishes it with another.

tests/upgrades/python_paths_test.ts runs it with `begin ID` and then with `finish ID`.
"""

import pickle
import pkgutil
import sys
import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import orrery

action, job_id = sys.argv[1:]


@orrery.task
def resize(width: int) -> None: ...


def fail(error: Exception) -> None:
    assert action == "begin", "the step ran again"
    raise error


def error_of(call: Callable[..., object], *arguments: object) -> Exception:
    try:
        call(*arguments)
    except Exception as error:
        return error
    raise AssertionError("it raised nothing")


@orrery.handler(queue=job_id, retry={"attempts": 1})
def keep(ctx: orrery.Context, sets: tuple[set[str], frozenset[str]]) -> None:
    wrong_argument = error_of(resize.delay, "wide")
    errors = [orrery.RefusedError(409, {}), orrery.GroupError("no", []), wrong_argument]
    for error in errors:
        kind = type(error)
        assert isinstance(error_of(ctx.step, kind.__name__, fail, error), kind), kind
        # Retry rules compare this path, and Django imports it.
        path = f"{kind.__module__}.{kind.__qualname__}"
        assert ctx.step(f"path of {kind.__name__}", str, path) == path
        assert pkgutil.resolve_name(path) is kind

    now = datetime.now(UTC)
    values: list[Any] = [
        *sets,
        wrong_argument,
        orrery.Job("a", "b", "c", "pending", 0, None, now, now, None, None, 1, 2, None, {}),
        orrery.Outcome("accepted", "a"),
        orrery.Parent("completed", 1, None),
        orrery.group([resize.s(1)]),
        resize.options(priority=1),
    ]
    stored = ctx.step("pickle", lambda: pickle.dumps(values).hex())
    assert [*map(type, pickle.loads(bytes.fromhex(stored)))] == [*map(type, values)]
    ctx.wait_for("go")


with orrery.Client() as client, orrery.Worker([keep]):
    if action == "begin":
        job = client.submit(keep, ({"a"}, frozenset("b")), id=job_id)
        while not (seen := job.get()).raw.get("waitingFor"):
            assert not seen.finished, seen.error
            time.sleep(0.05)
    else:
        client.job(job_id).signal("go")
        client.job(job_id).result()
