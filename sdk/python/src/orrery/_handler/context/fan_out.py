"""`ctx.call_each`: sends its items to the node, and reads its outcomes, in pages."""

from __future__ import annotations

import json
from collections.abc import (
    AsyncIterable,
    AsyncIterator,
    Awaitable,
    Callable,
    Iterable,
    Iterator,
    Mapping,
    Sized,
)
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Generic, Literal, TypeVar

from ..._errors import ChildError, JobError
from ..._protocol.checks import Check, chars, hash_of
from ..._protocol.options import payload_for
from ..._protocol.outbox import Verdict
from ..attempt import Attempt
from ..definition import Handler
from ..step_history import Wait
from ..wait_calls import (
    PAYLOAD_CHARS_MAX,
    ChildOptions,
    WaitCall,
    child_request,
    payload_text,
    read_result,
)

R = TypeVar("R")

_ITEMS_MAX = 1_000_000
_CHARS_MAX = 256 << 20
_CONCURRENCY_MAX = 1_000
_ITEMS_PER_PAGE = 256
_OUTCOMES_PER_PAGE = 250
_SMALL_CHARS_MAX = 256 << 10
_EARLY_CHARS_MAX = 2 << 20
_TOO_MANY = f"it takes {_ITEMS_MAX} items at most, with {_CHARS_MAX} characters in all"


@dataclass(frozen=True)
class Child(Generic[R]):
    """How the child job for one item ended. A skipped item is `cancelled`."""

    index: int
    job_id: str
    state: Literal["completed", "failed", "cancelled"]
    error: ChildError | None
    _result: Callable[[], R]

    @cached_property
    def skipped(self) -> bool:
        """The item hasn't run because of `max_failures`. Without a child, `job_id` is empty."""
        error = self.error
        return self.state == "cancelled" and error is not None and error.name == "ItemSkipped"

    def result(self) -> R:
        """Its result. Raises `error` if it failed, was cancelled or was skipped."""
        if self.error is not None:
            raise self.error
        return self._result()


def _large_chars(outcome: Mapping[str, Any]) -> int:
    size = len(outcome.get("result", ""))
    return size if size > _SMALL_CHARS_MAX else 0


class _Page:
    """Outcomes, which are stored in the order of their ends, and taken in that of their items.

    Large results that come too early are read again, unless they fit into `_EARLY_CHARS_MAX`.
    """

    def __init__(self, first: int, count: int) -> None:
        self.count = count
        self._next = first
        self._held: dict[int, Mapping[str, Any]] = {}
        self._places: dict[int, int] = {}
        self._read = 0
        self._large_chars = 0

    def wanted(self) -> int | None:
        """The place from which to read before `take`, if there is a need."""
        read = self._read
        if self._next not in self._held:
            return self._places.get(self._next, read)
        return read if read < self.count and not self._large_chars else None

    def add(self, verdict: Verdict, after: int) -> None:
        if not verdict.get("outcomes"):
            raise JobError("the fan-out's outcomes could not be read")
        self._read = max(self._read, after + len(verdict["outcomes"]))
        for place, outcome in enumerate(verdict["outcomes"], after):
            index, size = outcome["index"], _large_chars(outcome)
            self._places[index] = place
            if index < self._next or index in self._held:
                continue
            if not size or index == self._next or self._large_chars + size <= _EARLY_CHARS_MAX:
                self._held[index] = outcome
                self._large_chars += size

    def take(self) -> Mapping[str, Any]:
        outcome = self._held.pop(self._next)
        self._next += 1
        self._large_chars -= _large_chars(outcome)
        return outcome


class _BaseFanOut(Generic[R]):
    def __init__(self, job: Handler[Any, R] | str, outcome: Mapping[str, Any]) -> None:
        if "error" in outcome:
            raise ChildError(outcome["error"])
        ended = json.loads(outcome.get("result", "{}"))
        self.total: int = ended.get("total", 0)
        self.failed: int = ended.get("failed", 0)
        """How many items failed, were cancelled or were skipped."""
        self.skipped: int = ended.get("skipped", 0)
        """How many of the failed items haven't run, because of `max_failures`."""
        self.completed = self.total - self.failed
        self._children: int = self.total - self.skipped + ended.get("revoked", 0)
        self._job = job
        self._batch = ended.get("batch")

    def _pages(self) -> Iterator[tuple[dict[str, Any], _Page]]:
        """Each page, with the request for it."""
        children = self._children
        for page, first in enumerate(range(0, children, _OUTCOMES_PER_PAGE)):
            count = min(_OUTCOMES_PER_PAGE, children - first)
            yield {"kind": "outcomes", "batch": self._batch, "page": page}, _Page(first, count)

    def _skipped_items(self) -> Iterator[Child[R]]:
        for index in range(self._children, self.total):
            message = f"item {index} was skipped, because its fan-out had reached max_failures"
            error = {"name": "ItemSkipped", "message": message}
            yield self._child({"index": index, "jobId": "", "state": "cancelled", "error": error})

    def _child(self, outcome: Mapping[str, Any]) -> Child[R]:
        job_id, state = outcome["jobId"], outcome["state"]
        report = outcome.get("error", {"name": "JobCancelled", "message": "it was cancelled"})
        error = None if state == "completed" else ChildError(report, job_id)
        text = outcome.get("result", "null")
        return Child(outcome["index"], job_id, state, error, lambda: read_result(self._job, text))


class FanOut(_BaseFanOut[R]):
    """A fan-out whose children have all ended. `for` reads them in the order of their items."""

    def __init__(
        self,
        job: Handler[Any, R] | str,
        outcome: Mapping[str, Any],
        ask: Callable[[dict[str, Any]], Verdict],
    ) -> None:
        super().__init__(job, outcome)
        self._ask = ask

    def __iter__(self) -> Iterator[Child[R]]:
        for request, page in self._pages():
            for _ in range(page.count):
                while (after := page.wanted()) is not None:
                    page.add(self._ask(request | {"after": after}), after)
                yield self._child(page.take())
        yield from self._skipped_items()


class AsyncFanOut(_BaseFanOut[R]):
    """Like `FanOut`, with `async for`."""

    def __init__(
        self,
        job: Handler[Any, R] | str,
        outcome: Mapping[str, Any],
        ask: Callable[[dict[str, Any]], Awaitable[Verdict]],
    ) -> None:
        super().__init__(job, outcome)
        self._ask = ask

    async def __aiter__(self) -> AsyncIterator[Child[R]]:
        for request, page in self._pages():
            for _ in range(page.count):
                while (after := page.wanted()) is not None:
                    page.add(await self._ask(request | {"after": after}), after)
                yield self._child(page.take())
        for item in self._skipped_items():
            yield item


def call_each(
    job: Handler[Any, Any] | str,
    items: object,
    name: str | None,
    concurrency: int,
    max_failures: int | None,
    options: ChildOptions,
    value_of: Callable[[Mapping[str, Any]], Any],
    warn: Callable[[str], None],
) -> WaitCall:
    if type(concurrency) is not int or not 1 <= concurrency <= _CONCURRENCY_MAX:
        raise ValueError(f"concurrency must be a whole number from 1 to {_CONCURRENCY_MAX}")
    if max_failures is not None and (
        type(max_failures) is not int or not 1 <= max_failures <= _ITEMS_MAX
    ):
        raise ValueError(f"max_failures must be a whole number from 1 to {_ITEMS_MAX}")
    if isinstance(items, str | bytes) or not isinstance(items, Iterable | AsyncIterable):
        raise ValueError("the items must be a list or another iterable")
    if isinstance(items, Sized) and len(items) > _ITEMS_MAX:
        raise ValueError(_TOO_MANY)
    handler, request = child_request(job, options)
    terms = {"request": request, "concurrency": concurrency}
    if max_failures is not None:
        terms["maxFailures"] = max_failures
    title = handler if name is None else name

    def checked_value_of(outcome: Mapping[str, Any]) -> Any:
        ended = json.loads(outcome.get("result", "{}"))
        kept, failed = ended.get("maxFailures"), ended.get("failed", 0)
        if kept != max_failures and any(one and failed >= one for one in (kept, max_failures)):
            warn(
                f'the fan-out "{title}" has kept the max_failures with which it began'
                f" ({kept or 'none'}), although the code now has another"
                f" ({max_failures or 'none'}). Only fan-outs that begin with the new code get its"
                " value"
            )
        return value_of(outcome)

    return WaitCall("each", title, Check(hash_of(handler)), terms, checked_value_of)


class Items:
    """Collects a new fan-out's items into reports. Use it with `with`, and send each report."""

    def __init__(self, attempt: Attempt, wait: Wait, call: WaitCall, job: object) -> None:
        self._attempt = attempt
        self._job = job
        self._wait = wait
        self._terms = call.terms | {"total": 0}
        self._payloads: list[str] = []
        self._page = self._page_chars = self._all_chars = 0

    def __enter__(self) -> Items:
        return self

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        with self._attempt.lock:
            if error is None:
                self._attempt.waits.prepare(self._wait, {"payload": "null"} | self._terms)
            elif isinstance(error, Exception):
                # Going on without the fan-out would take a way that no replay repeats.
                self._attempt.refuse(error)

    def add(self, item: object) -> list[dict[str, Any]]:
        """Returns a report if the item fills one."""
        try:
            what = f"item {self._terms['total']}"
            payload = payload_text(payload_for(self._job, item, what), what)
        except ValueError as error:
            raise self._attempt.refuse_wait(f"ctx.call_each: {error}") from None
        self._terms.setdefault("payload", payload)
        self._terms["total"] += 1
        self._page_chars += (size := chars(payload))
        self._all_chars += size
        if self._terms["total"] > _ITEMS_MAX or self._all_chars > _CHARS_MAX:
            raise self._attempt.refuse_wait(f"ctx.call_each: {_TOO_MANY}")
        self._payloads.append(payload)
        is_full = len(self._payloads) == _ITEMS_PER_PAGE or self._page_chars >= PAYLOAD_CHARS_MAX
        return self.rest() if is_full else []

    def rest(self) -> list[dict[str, Any]]:
        """Returns a report if any items are in none yet."""
        if not self._payloads:
            return []
        key = {"name": self._wait.identity["name"], "turn": self._wait.identity["turn"]}
        page = {"request": self._terms["request"], "page": self._page, "payloads": self._payloads}
        self._page += 1
        self._payloads, self._page_chars = [], 0
        return [{"kind": "items", **key, **page}]
