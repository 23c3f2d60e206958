"""Each workflow of the manual, with each of its steps failing once in turn."""

import asyncio
import re
import textwrap
import time
from collections import Counter
from collections.abc import AsyncIterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import orrery
from orrery._handler.context import async_context, sync_context
from orrery._handler.step_history import current_step
from orrery.testing import TestNode

PAGES = sorted((Path(__file__).parents[3] / "docs").rglob("*.md"))
EXAMPLES = [
    pytest.param(code, id=f"{page.stem}-{at}")
    for page in PAGES
    for at, code in enumerate(re.findall(r"```python\n(.*?)```", page.read_text(), re.DOTALL))
    if "ctx.step" in code
]
ITEMS = [SimpleNamespace(id=at) for at in range(3)]


def handler_of(code: str) -> orrery.Handler[Any, Any]:
    """The last one that the example declares. One without any becomes the body of a handler."""

    async def slowly(*_: object) -> None:
        await asyncio.sleep(0.01)

    async def post(*_: object, **__: object) -> SimpleNamespace:
        await slowly()
        return SimpleNamespace(status_code=200, raise_for_status=lambda: None)

    async def ask_model(question: object) -> AsyncIterator[str]:
        yield "because"

    if "@orrery.handler" not in code:
        head = f"@orrery.handler\n{'async ' * ('await ' in code)}def example(ctx, _):\n"
        code = head + textwrap.indent(code, "    ")
    scope: dict[str, Any] = {
        **{"orrery": orrery, "asyncio": asyncio, "ThreadPoolExecutor": ThreadPoolExecutor},
        **dict.fromkeys(["Booking", "Trip"], Any),
        **dict.fromkeys(
            ["book_hotel", "charge_card", "upload", "send"], lambda *_: time.sleep(0.01)
        ),
        **dict.fromkeys(["store_reading", "report_offline"], lambda *_: None),
        **{"send_async": slowly, "users": ITEMS, "pages": 2},
        **{"http": SimpleNamespace(post=post), "URL": "", "ask_model": ask_model},
    }
    exec(code.replace("trip.stays", "users"), scope)
    return [one for one in scope.values() if isinstance(one, orrery.Handler)][-1]


def runs_of(code: str, failing: str | None, is_approved: bool) -> Counter[str]:
    """How often the function of each step was called."""
    runs: Counter[str] = Counter()

    def call(function: Any, args: Any, kwargs: Any) -> Any:
        step = current_step.get()
        assert step is not None
        name = step.name
        runs[name] += 1
        if name == failing and runs[name] == 1:
            raise ConnectionError
        return function(*args, **kwargs)

    payload = ["ann", "bob"] if "list[str]" in code else "why?" if "question" in code else 7
    payload = "d-1" if "serial" in code else payload
    with pytest.MonkeyPatch.context() as patch, TestNode() as node:
        for module in (sync_context, async_context):
            patch.setattr(module, "call_function", call)
        job = node.client.submit(handler_of(code), payload)
        if is_approved:
            job.signal("approval", {"by": "ann"})
        if "reading" in code:
            job.signal("reading", 1)
        job.result()
    return runs


@pytest.mark.parametrize("code", EXAMPLES)
def test_every_other_step_runs_once(code: str) -> None:
    for is_approved in {False, "approval" in code}:
        steps = runs_of(code, None, is_approved)
        assert set(steps.values()) == {1}
        for failing in steps:
            assert runs_of(code, failing, is_approved) == steps + Counter([failing])
