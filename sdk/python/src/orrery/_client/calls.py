"""What the client's calls do, and what they repeat.

Each call is a generator that yields a request, an end or seconds to wait for, and is sent the
response. So the synchronous and the asynchronous client share them.
"""

import contextlib
import functools
import json
import logging
import random
import secrets
import time
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Any, Literal, NamedTuple, TypeVar
from urllib.parse import quote, urlencode

from .._errors import (
    JobNotCompletedError,
    RefusedError,
    UnreachableError,
    UnsendableError,
    is_outcome_unknown,
)
from .._job import Job
from .._protocol.http import Response, Transport, check_header
from .._protocol.ids import new_id
from .._protocol.keys import Key, key_text
from .._protocol.options import NewJob, for_api, job_request, with_caller
from .._protocol.trace_context import may_refuse_trace, trace_header, untraced
from .._values.durations import Duration, milliseconds
from .._values.json_text import to_bytes, to_text
from .batch_format import batch_item
from .deadlock_checks import CheckedWait, awaiting, note_poll
from .error_keys import (
    age_of_given_id,
    key_for_id,
    key_of_unsent_signal,
    note_doubtful,
    read_key,
    read_key_of_signal,
)
from .failover import Failover
from .hidden_values import read_shown_job, require_values
from .item_ids import is_list_id, item_id, needs_item_id
from .resent_signals import warn_of_resent_signal
from .retry_age import RetryAge, retry_age_header
from .serial_batches import FirstAttempt, SerialBatches
from .signal_stops import BEHIND_STOP, SignalStops
from .steady_clock import steady_time

logger = logging.getLogger("orrery")

T = TypeVar("T")

_RESPONSE_SECONDS_MAX = 30
_FLOW_KEPT_MS = 3 * 86_400_000
_CHECK_SECONDS_MAX = 5
_RETRY_AFTER_SECONDS_MAX = 60
_BULK_JOBS_MAX = 1_000
_BULK_BYTES_MAX = 1_000_000
_SHARED_KEYS = ("unique", "debounce", "throttle", "signal")
"""A submission with one of these gets no generated id."""
_UNKNOWN = {"status": 504, "detail": "an answer was lost, so the request may have been applied"}
_UNLISTED = {"status": 422, "detail": "more jobs were refused than the answer lists"}


class Request(NamedTuple):
    """The arguments of `Transport.send`."""

    method: str
    path: str
    body: bytes | None
    timeout: float
    headers: Mapping[str, str]


class End(NamedTuple):
    """Waits up to `seconds` for a job to end. It is sent the job's JSON, or None."""

    job_id: str
    seconds: float | None
    checks: CheckedWait | None
    """In a handler. The client runs `check_deadlock` whenever it has waited as long as they say."""


Call = Generator[Request | End | float, Any, T]


def check_deadlock(checks: CheckedWait) -> Call[None]:
    """Raises the node's refusal if the awaited jobs can never end."""
    if (body := checks.due_body()) is not None:
        path = f"{job_path(checks.job_id)}/deadlock-check"
        with contextlib.suppress(UnreachableError):
            checks.take((yield Request("POST", path, body, _CHECK_SECONDS_MAX, {})))
    checks.raise_refusal()


def _check_polling(job_id: str) -> Call[None]:
    """For a job that was found unfinished. A handler that keeps looking waits for it."""
    if (since := note_poll(job_id)) is not None:
        with awaiting(job_id, has_limit=True, began_at=since) as checks:
            if checks is not None:
                yield from check_deadlock(checks)


@dataclass(frozen=True)
class Submitted:
    id: str
    deduplicated: str | None = None
    warnings: tuple[str, ...] = ()
    is_signal: bool = False
    is_item: bool = False


def refuse_to_wait(is_signal: bool) -> None:
    """Raises for the handle that the submission of a signal has returned."""
    if is_signal:
        raise TypeError(
            "a job's result is no answer to a signal, which a later job may get: submit a job for"
            " the answer, or wait for this job with client.job(id)"
        )


def id_to_command(job_id: str, is_item: bool) -> str:
    """Raises for the handle that the submission of an item has returned."""
    if is_item:
        raise TypeError(
            "this is the handle of an item, and a command would hit all items of its list"
            f" {job_id}. To command the whole list, use client.job(id)"
        )
    return job_id


@dataclass(frozen=True)
class Outcome:
    """What became of one job of `submit_many`.

    `exists`: another job of yours has its id. `unknown`: it may have been accepted; submit it again
    with its `idempotency_key`, or your own `id`. For an accepted item, `id` is that of its list.
    """

    kind: Literal["accepted", "exists", "refused", "unknown"]
    id: str | None
    problem: Mapping[str, Any] | None = None
    warnings: tuple[str, ...] = field(default=(), compare=False)
    """Possible mistakes in an accepted job."""

    @cached_property
    def idempotency_key(self) -> str | None:
        """Of a signal, or a job without your own id, whose outcome is unknown: for `submit`."""
        key: str | None = (self.problem or {}).get("idempotencyKey")
        return key


@dataclass
class _BulkItem:
    request: dict[str, Any]
    has_own_id: bool
    body: bytes
    key: str | None = None
    """The idempotency key of its signal, or that which stands for its generated id."""
    doubtful: bool = False
    retry_age: RetryAge = field(default_factory=RetryAge)
    outcome: Outcome = field(default=Outcome("unknown", None))

    def headers(self) -> Mapping[str, str]:
        """Those of its own `POST /job` that a batch can carry."""
        keyed = {} if self.key is None else {"idempotency-key": self.key}
        return {**trace_header(self.request), **keyed}


def job_path(job_id: str) -> str:
    if not isinstance(job_id, str) or job_id in ("", ".", ".."):
        raise UnsendableError(f"this call needs a job's id, but got {job_id!r}")
    # A slash goes as a comma, because proxies decode or refuse %2F.
    return "/job/" + quote(job_id, safe="").replace("%2F", ",")


def _signal_path(job_id: str, name: str, key: Key | None, **query: object) -> str:
    if not isinstance(name, str) or name in ("", ".", ".."):
        raise UnsendableError(f"this call needs a signal's name, but got {name!r}")
    try:
        query["key"] = None if key is None else key_text(key)
    except ValueError as error:
        raise UnsendableError(f"the signal's {error}") from None
    return _with_query(f"{job_path(job_id)}/signal/{quote(name, safe='')}", query)


def _with_query(path: str, query: Mapping[str, object]) -> str:
    given = {
        name: value.isoformat() if isinstance(value, datetime) else value
        for name, value in query.items()
        if value is not None
    }
    return f"{path}?{urlencode(given, doseq=True)}" if given else path


def backoff(attempt: int) -> float:
    return random.random() * min(10, 0.2 * 2.0 ** min(attempt - 1, 10))


def _is_id_taken(problem: Mapping[str, Any]) -> bool:
    """Whether a job of this team has the id. Other things can conflict too."""
    paths = [error.get("path") for error in problem.get("errors", ())]
    return problem.get("status") == 409 and "takenBy" not in problem and paths == ["id"]


def _is_final(error: Exception) -> bool:
    """Whether the outcome is unknown, and a repetition can't settle it."""
    return isinstance(error, RefusedError) and error.problem.get("repeatable") is False


def _to_repeat_untraced(items: list[_BulkItem]) -> list[_BulkItem]:
    """Takes the trace context from those that may have been refused for it."""
    left = [one for one in items if one.outcome.problem and "traceContext" in one.request]
    if not any(may_refuse_trace(one.outcome.problem or {}) for one in left):
        return []
    for item in left:
        item.body = to_bytes(untraced(item.request))
    return left


def _to_repeat_as_items(items: list[_BulkItem]) -> list[_BulkItem]:
    """Gives another id to those that were refused for the form of their generated one."""
    generated = (one for one in items if not one.has_own_id)
    left = [one for one in generated if needs_item_id(one.request["id"], one.outcome.problem)]
    for item in left:
        item.request["id"] = item_id(item.request["id"])
        item.body = to_bytes(item.request)
    return left


def _way_of(request: Mapping[str, Any]) -> Literal["bulk", "serial", "alone"]:
    """How a job of a list is sent."""
    if not any(name in request for name in _SHARED_KEYS):
        return "bulk"
    return "alone" if "schedule" in request else "serial"


def _key_of_signal(given: str | None) -> str:
    """Nothing else tells a repetition, which may meet another job of the signal's unique key."""
    if given is None:
        # By this beginning, the node deletes its receipt with a purged job.
        return f"orrery-signal-{new_id()}"
    return check_header(given, "the idempotency key")


def _key_of_signal_by_key(given: str | None) -> tuple[str, RetryAge]:
    if given is None:
        warn_of_resent_signal()
        return _key_of_signal(None), RetryAge()
    return read_key_of_signal(_key_of_signal(given))


def _unknown(item: _BulkItem, problem: Mapping[str, Any]) -> Outcome:
    """For a job with a shared key."""
    with_key = problem if item.key is None else {**problem, "idempotencyKey": item.key}
    return Outcome("unknown", None, with_key)


def _with_key(item: _BulkItem) -> Outcome:
    """Its outcome, with the key that repeats it if that is unknown and its id was generated."""
    outcome, problem = item.outcome, item.outcome.problem or {}
    if outcome.kind == "unknown" and outcome.id and not item.has_own_id:
        note_doubtful(outcome.id)
    is_open = outcome.kind == "unknown" and problem.get("repeatable") is not False
    if not is_open or item.key is None or _way_of(item.request) != "bulk":
        return outcome
    return Outcome("unknown", outcome.id, {**problem, "idempotencyKey": item.key})


def _flow_job(job: dict[str, Any], is_upfront: bool) -> dict[str, Any]:
    """With a handler as its `name`, as from `task.s(…)`, it is a job of `submit_many`."""
    if not hasattr(job.get("name"), "declaration"):
        return with_caller(job)
    request = job_request(job["name"], {**job, "name": None})
    if "retention" in request and not is_upfront:
        # A shorter default doesn't apply there, and a node that doesn't know it yet refuses it.
        request["retention"] = {
            end: span
            for end, span in request["retention"].items()
            if end in (job.get("retention") or ()) or milliseconds(span, end) >= _FLOW_KEPT_MS
        }
    return request


def _with_each_job(
    flow: Mapping[str, Any], change: Callable[[dict[str, Any]], object]
) -> Mapping[str, Any]:
    """What has a wrong shape stays as it is, for the node to refuse."""

    def changed(owner: Any, field: str) -> Any:
        is_job = isinstance(owner, Mapping) and isinstance(owner.get(field), Mapping)
        return {**owner, field: change(dict(owner[field]))} if is_job else owner

    if not isinstance(flow.get("jobs"), list | tuple):
        return flow
    return {**changed(flow, "callback"), "jobs": [changed(one, "job") for one in flow["jobs"]]}


class Calls:
    def __init__(self, attempts: int, transport: Transport | Failover | None = None) -> None:
        self.attempts = max(1, attempts)
        self._failover = transport if isinstance(transport, Failover) else None
        self._serial = SerialBatches()

    def request(self, method: str, path: str, body: object = None) -> Call[Any]:
        data = None if body is None else to_bytes(body)
        response, _ = yield from self._send(method.upper(), path, data)
        return response.body

    def submit(self, request: Mapping[str, Any], key: str | None = None) -> Call[Submitted]:
        if "signal" in request:
            key, age = _key_of_signal_by_key(key)
            try:
                return (yield from self._submit(request, key, age=age))
            except (RefusedError, UnreachableError) as error:
                if error.idempotency_key and age.seconds == 0:
                    error.idempotency_key = key_of_unsent_signal(key)
                raise
        earlier = read_key(key or "")
        if any(name in request for name in ("id", *_SHARED_KEYS)) or not (earlier or key is None):
            return (yield from self._submit(request, key))
        # A job whose id the client chose can't be made twice, and costs the store less than a key.
        generated, age = earlier or (new_id(), RetryAge())
        job_id = item_id(generated) if isinstance(request.get("collect"), Mapping) else generated

        def send() -> Call[Submitted]:
            return self._submit({**request, "id": job_id}, None, compares=False, age=age)

        try:
            try:
                return (yield from send())
            except RefusedError as error:
                if not needs_item_id(job_id, error.problem):
                    raise
            job_id = item_id(generated)
            return (yield from send())
        except (RefusedError, UnreachableError) as error:
            if not _is_final(error):
                error.idempotency_key = key_for_id(generated, may_exist=age.seconds > 0)
            if not (isinstance(error, RefusedError) and _is_id_taken(error.problem)):
                raise
            try:
                is_ours = not earlier or (yield from self._is_same(job_id, request)) is not False
            except RefusedError as refusal:
                # A key that may only write can't compare, and nobody else knows a generated id.
                is_ours = refusal.status == 403
            if not is_ours:
                raise
        return Submitted(job_id)

    def _submit(
        self,
        request: Mapping[str, Any],
        key: str | None,
        compares: bool = True,
        first: FirstAttempt | None = None,
        age: RetryAge | None = None,
    ) -> Call[Submitted]:
        headers = {"prefer": "return=minimal", **trace_header(request)}
        if key is not None:
            headers["idempotency-key"] = check_header(key, "the idempotency key")
        # With these options, a repetition would count as another submission.
        replaces = request.get("unique", {}).get("onConflict") in ("replace", "queue-one")
        repeatable = not (replaces or "debounce" in request or "throttle" in request)
        body = to_bytes(request, "the payload")
        plain = (lambda: untraced(request)) if "traceContext" in request else None
        # A token stops a late first try for ten minutes only, and the key may be free again.
        is_harmful_late = "unique" in request and "id" not in request and "signal" not in request
        if first is not None:
            headers["batch-token"] = first.token
        elif is_harmful_late and repeatable:
            headers["batch-token"] = secrets.token_hex(16)  # The node names the job after it.
        try:
            response, _ = yield from self._send(
                "POST",
                "/job",
                body,
                headers,
                repeatable,
                [age or age_of_given_id(request.get("id"))],
                plain,
                first,
                is_harmful_late,
            )
        except RefusedError as error:
            if (
                compares
                and "signal" not in request
                and error.doubtful
                and error.status == 409
                and "takenBy" not in error.problem
            ):
                taken = request.get("id") or error.problem.get("id", "")
                is_same = (yield from self._is_same(taken, request)) if taken else False
                if is_same is None:
                    raise RefusedError(504, _UNKNOWN) from None
                if is_same:
                    return Submitted(taken)
            raise
        warnings = tuple(response.body.get("warnings", ()))
        how = response.headers.get("deduplicated")
        job_id = response.body["id"]
        is_item = is_list_id(job_id) or isinstance(request.get("collect"), Mapping)
        return Submitted(job_id, how, warnings, "signal" in request, is_item)

    def submit_many(self, jobs: Iterable[NewJob]) -> Call[list[Outcome]]:
        # All are written before the first is sent, so that an invalid one doesn't leave half.
        batches: list[list[_BulkItem]] = []
        size, last_way = 0, ""
        for at, job in enumerate(jobs):
            options = {"payload": None, **job, "name": None}
            request = job_request(job["name"], options, f"the payload of job {at}")
            has_own_id = "id" in request
            key, age = None, age_of_given_id(request.get("id"))
            if "signal" in request:
                key, age = _key_of_signal_by_key(request.pop("idempotencyKey", None))
            way = _way_of(request)
            if not has_own_id and way == "bulk":
                request["id"] = new_id()
                key = key_for_id(request["id"], may_exist=True)
            item = _BulkItem(
                request, has_own_id, to_bytes(request, f"job {at}"), key, retry_age=age
            )
            size += len(item.body) + 1
            if way == "serial" and age.seconds > 0:
                way = "alone"  # A serial batch has only first tries.
            is_apart = way == "alone" or way != last_way
            if is_apart or size > _BULK_BYTES_MAX or len(batches[-1]) == _BULK_JOBS_MAX:
                batches.append([])
                size, last_way = len(item.body), way
            batches[-1].append(item)
        stops = SignalStops()
        for batch in batches:
            if _way_of(batch[0].request) != "bulk":
                yield from self._submit_serially(batch, stops)
            else:
                yield from self._submit_batch(batch)
                if again := _to_repeat_untraced(batch):
                    yield from self._submit_batch(again)
                if again := _to_repeat_as_items(batch):
                    yield from self._submit_batch(again)
        return [_with_key(item) for batch in batches for item in batch]

    def submit_flow(self, flow: Mapping[str, Any], has_new_id: bool = False) -> Call[Any]:
        """`has_new_id`: nobody else knows the flow's id, so the request can be repeated."""
        headers = {} if "id" in flow else {"idempotency-key": secrets.token_hex(16)}
        headers |= trace_header(with_caller({}))
        is_upfront = bool(flow.get("upfront"))
        flow = _with_each_job(flow, functools.partial(_flow_job, is_upfront=is_upfront))
        plain = functools.partial(_with_each_job, flow, untraced)
        repeatable = has_new_id or "id" not in flow
        try:
            response, _ = yield from self._send(
                "POST", "/flow", to_bytes(flow), headers, repeatable, [RetryAge()], plain
            )
        except RefusedError as error:
            if has_new_id and error.doubtful and _is_id_taken(error.problem):
                return None
            raise
        return response.body

    def page_of_jobs(
        self, query: Mapping[str, object], cursor: str | None
    ) -> Call[tuple[list[Job], str | None]]:
        path = _with_query("/jobs", {**query, "cursor": cursor})
        page = yield from self.request("GET", path)
        return [read_shown_job(job) for job in page["jobs"]], page["cursor"]

    def job(self, method: str, job_id: str, action: str = "", body: object = None) -> Call[Job]:
        return read_shown_job((yield from self.request(method, job_path(job_id) + action, body)))

    def get(self, job_id: str) -> Call[Job]:
        job = yield from self.job("GET", job_id)
        if not job.finished:
            yield from _check_polling(job_id)
        return job

    def update(self, job_id: str, changes: Mapping[str, Any]) -> Call[Job]:
        return (yield from self.job("PATCH", job_id, body=for_api(changes)))

    def run_now(self, job_id: str) -> Call[Job]:
        return (yield from self.job("POST", job_id, "/run"))

    def complete(
        self, job_id: str, result: object, drop_submissions: bool, key: str | None
    ) -> Call[Job]:
        key = secrets.token_hex(16) if key is None else check_header(key, "the idempotency key")
        data = to_bytes({"result": result, "dropSubmissions": drop_submissions}, "the result")
        path = job_path(job_id) + "/complete"
        response, _ = yield from self._send("POST", path, data, {"idempotency-key": key}, True)
        job = read_shown_job(response.body)
        for warning in job.raw.get("warnings", ()):
            logger.warning("Job %s was completed, but %s", job_id, warning)
        return job

    def retry(
        self,
        job_id: str,
        payload: object,
        from_start: bool,
        accept_change: bool,
        rerun: Mapping[str, object],
        resume_flow: bool = False,
    ) -> Call[Job]:
        body = {"fromStart": from_start} | ({} if payload is ... else {"payload": payload})
        if accept_change:
            body["acceptChange"] = True
        if resume_flow:
            body["resumeFlow"] = True
        body |= {name: value for name, value in rerun.items() if value is not None}
        job = yield from self.job("POST", job_id, "/retry", body)
        for warning in job.raw.get("warnings", ()):
            logger.warning("Job %s was retried, but %s", job_id, warning)
        return job

    def purge(self, job_id: str, descendants: bool) -> Call[None]:
        path = job_path(job_id)
        if not descendants:
            _log_purge(job_id, (yield from self.request("POST", f"{path}/purge")))
            return
        body = {"ids": [job_id], "descendants": True}
        pages: list[Any] = []
        while not pages or pages[-1]["cursor"] is not None:
            place = {name: pages[-1][name] for name in ("cursor", "asOf")} if pages else {}
            pages.append((yield from self.request("POST", "/jobs/purge", body | place)))
            _log_purge(job_id, pages[-1])
        if any(page["done"] for page in pages):
            return
        if not any(page["matched"] for page in pages):
            raise RefusedError(404, {"status": 404, "detail": f"there is no job {job_id}"})
        refusals = (one for page in pages for one in page.get("refusals", ()))
        examples = (one.get("example", {"id": job_id, **one}) for one in refusals)
        reasons = "; ".join(f"{one['id']}: {one['reason']}" for one in examples)
        raise RefusedError(409, {"status": 409, "detail": f"job {job_id} stays: {reasons}"})

    def cancel(self, job_id: str) -> Call[Job]:
        try:
            return (yield from self.job("DELETE", job_id))
        except RefusedError as error:
            if error.status == 409 and error.doubtful:
                job = yield from self.job("GET", job_id)
                if job.state == "cancelled":
                    return job
            raise

    def by_unique_key(
        self, method: Literal["GET", "DELETE"], key: str, queue: str | None
    ) -> Call[Job | None]:
        if not isinstance(key, str):
            raise UnsendableError(f"this call needs a unique key as text, but got {key!r}")
        path = _with_query("/jobs/unique", {"key": key, "queue": queue})
        try:
            # A second cancellation could meet another job of the key.
            response, _ = yield from self._send(method, path, None, repeatable=method == "GET")
        except RefusedError as error:
            if error.status == 404 and "uniqueKey" in error.problem:
                return None
            raise
        return read_shown_job(response.body)

    def revoke(self, job_id: str) -> Call[Job]:
        path = f"{job_path(job_id)}/revoke"
        response, _ = yield from self._send(
            "POST", path, None, repeatable=True, is_harmful_late=True
        )
        return read_shown_job(response.body)

    def signal(
        self, job_id: str, name: str, body: object, key: str | None, wait_key: Key | None = None
    ) -> Call[None]:
        path = _signal_path(job_id, name, wait_key)
        headers = {"idempotency-key": _key_of_signal(key)}
        data = to_bytes(body, "the signal's body")
        response, _ = yield from self._send("POST", path, data, headers, True, [RetryAge()])
        for warning in (response.body or {}).get("warnings", ()):
            logger.warning("The signal for job %s was accepted, but %s", job_id, warning)

    def drop_signals(
        self, job_id: str, name: str, key: Key | None, older_than: Duration | None
    ) -> Call[int]:
        age = None if older_than is None else milliseconds(older_than, "older_than")
        path = _signal_path(job_id, name, key, olderThan=age)
        # A repetition could drop signals that have come since.
        response, _ = yield from self._send("DELETE", path, None, repeatable=False)
        return int(response.body["dropped"])

    def logs(self, job_id: str) -> Call[list[str]]:
        texts: list[str] = []
        after = 0
        while True:
            page = yield from self.request("GET", f"{job_path(job_id)}/logs?after={after}")
            if not page["lines"]:
                return texts
            texts += (line["text"] for line in page["lines"])
            after = page["next"]

    def wait(self, job_id: str, timeout: float | None, for_result: bool = False) -> Call[Job]:
        with awaiting(job_id, timeout is not None) as checks:
            return (yield from self._wait(job_id, timeout, for_result, checks))

    def _wait(
        self, job_id: str, timeout: float | None, for_result: bool, checks: CheckedWait | None
    ) -> Call[Job]:
        began = time.monotonic()
        while True:
            left = None if timeout is None else timeout - (time.monotonic() - began)
            if (left is None or left > 0) and (ended := (yield End(job_id, left, checks))):
                if "outcome" in ended:
                    raise RefusedError(404, ended)
                return read_shown_job(ended)
            job = yield from self.job("GET", job_id)
            if for_result:
                require_values(job, "result")
            if job.finished:
                return job
            waited = time.monotonic() - began
            if timeout is not None and waited >= timeout:
                yield from _check_polling(job_id)
                raise TimeoutError(f"job {job_id} is still {job.state} after {timeout} s")
            pause = min(1, max(0.01, waited / 4))
            yield pause if timeout is None else min(pause, timeout - waited)

    def result(self, job_id: str, timeout: float | None) -> Call[Any]:
        try:
            job = yield from self.wait(job_id, timeout, for_result=True)
        except RefusedError as error:
            # A job without retention is gone, but the node has remembered its result.
            if (outcome := error.problem.get("outcome", {})).get("state") != "completed":
                raise
            return outcome["result"]
        if job.state != "completed":
            raise JobNotCompletedError(job)
        return job.result

    def _send(
        self,
        method: str,
        path: str,
        body: bytes | None,
        headers: Mapping[str, str] | None = None,
        repeatable: bool | None = None,
        ages: Sequence[RetryAge] = (),
        plain: Callable[[], object] | None = None,
        first: FirstAttempt | None = None,
        is_harmful_late: bool = False,
    ) -> Call[tuple[Response, bool]]:
        """Returns the response, and whether an earlier attempt may have been applied too.

        `ages` has one for each job or flow that the request submits. `plain` gives the body
        without trace contexts. `first` is an attempt that was made already. `is_harmful_late`:
        as a PUT or DELETE, it could do harm if a node handled it long after its repetition.
        """
        if repeatable is None:
            repeatable = method in ("GET", "PUT", "DELETE")
        doubtful = False
        attempt = 0
        since = first.began if first else steady_time()
        while True:
            attempt += 1
            earlier, first = first, None
            began = earlier.began if earlier else steady_time()
            all_headers = {**(headers or {}), **retry_age_header(age.seconds for age in ages)}
            request = Request(method, path, body, _RESPONSE_SECONDS_MAX, all_headers)
            error: RefusedError | UnreachableError
            try:
                response: Response = earlier.response() if earlier else (yield request)
            except UnreachableError as unreachable:
                error, untouched, again, wait = unreachable, False, repeatable, 0.0
                if self._failover is not None and not unreachable._was_sent:
                    untouched = again = True
            else:
                if response.ok:
                    return response, doubtful
                untouched = response.status in (429, 503)
                again = untouched or (repeatable and is_outcome_unknown(response.status))
                wait = response.retry_after
                if response.status == 409 and not repeatable:
                    doubtful = False  # The node has found out.
                # "Nothing was accepted" would be wrong after an attempt without an answer.
                hides_doubt = untouched and doubtful
                error = RefusedError(504, _UNKNOWN) if hides_doubt else response.refusal(doubtful)
                if plain and may_refuse_trace(error.problem):
                    body, plain, attempt = to_bytes(plain()), None, attempt - 1
                    continue
            if _is_final(error):
                raise error
            is_unknown = isinstance(error, UnreachableError) or is_outcome_unknown(error.status)
            is_strict = self._failover is not None and not self._failover.repeats_all
            may_come_late = is_strict and is_unknown and not untouched
            if may_come_late and (is_harmful_late or method in ("PUT", "DELETE")):
                again = False
            if is_unknown and earlier and earlier.is_follower and not may_come_late:
                again, attempt = True, 0  # The next one finds out what became of it.
            doubtful = doubtful or (not untouched and method != "GET")
            if doubtful and self._failover and self._failover.has_changed_store_since(since):
                again = False
            if is_unknown and (isinstance(error, RefusedError) or error._was_sent):
                for age in ages:
                    age.start(began)
            if not again or attempt >= self.attempts or wait > _RETRY_AFTER_SECONDS_MAX:
                error.idempotency_key = request.headers.get("idempotency-key")
                raise error
            passed = steady_time() - earlier.ended if earlier else 0
            yield max(0, max(wait, backoff(attempt)) - passed)

    def _is_same(self, job_id: str, request: Mapping[str, Any]) -> Call[bool | None]:
        """None: the job was deleted meanwhile."""
        try:
            job = yield from self.job("GET", job_id)
        except RefusedError as error:
            if error.status == 404:
                return None
            raise
        payload = json.loads(to_text(request.get("payload"), "the payload"))
        return bool(job.name == request["name"] and job.payload == payload)

    def _submit_serially(self, items: list[_BulkItem], stops: SignalStops) -> Call[None]:
        """Sets the outcome of each. All have shared keys."""
        texts = [batch_item(item.body, item.headers()) for item in items]
        done, answered = 0, len(items)
        while done < len(items):
            batch = self._serial.next_batch(texts[done:], answered)
            held = (at for at in range(len(batch)) if stops.holds_back(items[done + at].request))
            attempts = yield from self._first_attempts(batch[: max(1, next(held, len(batch)))])
            for item, first in zip(items[done:], attempts, strict=False):
                item.outcome = yield from self._submit_keyed(item, first, stops)
            answered = len(attempts)
            done += answered

    def _first_attempts(self, batch: Sequence[bytes]) -> Call[Sequence[FirstAttempt | None]]:
        if len(batch) == 1:
            return [None]
        token = secrets.token_hex(16)
        items = b",".join(batch)
        body = b'{"serial":true,"token":"%b","submissions":[%b]}' % (token.encode(), items)
        # They show the node that the headers of a repetition would reach it.
        headers = {"batch-token": token, "retry-age": "0"}
        began = steady_time()
        try:
            result = yield Request("POST", "/jobs/batch", body, _RESPONSE_SECONDS_MAX, headers)
        except UnreachableError as error:
            result = error
        attempts = self._serial.attempts(result, len(batch), began)
        return [
            one and one._replace(token=f"{token}.{at}", is_follower=at > 0)
            for at, one in enumerate(attempts)
        ]

    def _submit_keyed(
        self, item: _BulkItem, first: FirstAttempt | None, stops: SignalStops
    ) -> Call[Outcome]:
        request = item.request
        if stops.holds_back(request) and not (first and first.is_accepted()):
            if first and first.is_unknown():
                return _unknown(item, BEHIND_STOP)
            return Outcome("refused", None, BEHIND_STOP)
        try:
            submitted = yield from self._submit(request, item.key, first=first, age=item.retry_age)
            return Outcome("accepted", submitted.id, warnings=submitted.warnings)
        except RefusedError as error:
            stops.note_refusal(request, error.status, error.doubtful)
            if _is_id_taken(error.problem):
                return Outcome("exists", request.get("id"), error.problem)
            if error.doubtful:
                return _unknown(item, error.problem)
            return Outcome("refused", None, error.problem)

    def _submit_batch(self, items: list[_BulkItem]) -> Call[None]:
        """Sets the outcome of each. All have ids, so a repetition creates no second job."""
        for attempt in range(1, self.attempts + 1):
            body = b"[" + b",".join(item.body for item in items) + b"]"
            began = steady_time()
            ages = [item.retry_age for item in items]
            try:
                response, doubtful = yield from self._send(
                    "POST", "/jobs", body, trace_header(items[0].request), True, ages
                )
            except RefusedError as error:
                if attempt == 1 and not error.doubtful:
                    raise
                for item in items:
                    kind: Any = "unknown" if error.doubtful or item.doubtful else "refused"
                    item.outcome = Outcome(kind, item.request["id"], error.problem)
                return
            accepted = {job["index"]: job for job in response.body["jobs"]}
            problems = {problem["index"]: problem for problem in response.body["errors"]}
            again = []
            for at, item in enumerate(items):
                problem = None if at in accepted else problems.get(at, _UNLISTED)
                status = problem["status"] if problem else 202
                unknown = is_outcome_unknown(status)
                if unknown:
                    item.retry_age.start(began)
                item.doubtful = item.doubtful or doubtful or unknown
                item.outcome = yield from self._outcome(item, problem, accepted.get(at, {}))
                if status in (429, 503) or (
                    unknown and (problem or {}).get("repeatable") is not False
                ):
                    again.append(item)
            if not again or attempt == self.attempts:
                return
            items = again
            yield backoff(attempt)

    def _outcome(
        self, item: _BulkItem, problem: Mapping[str, Any] | None, accepted: Mapping[str, Any]
    ) -> Call[Outcome]:
        job_id = item.request["id"]
        if problem is None:
            warnings = tuple(accepted.get("warnings", ()))
            return Outcome("accepted", accepted.get("id") or job_id, warnings=warnings)
        if _is_id_taken(problem):
            ours = not item.has_own_id or (
                item.doubtful and (yield from self._is_same(job_id, item.request))
            )
            if ours is None:
                return Outcome("unknown", job_id, _UNKNOWN)
            return Outcome("accepted", job_id) if ours else Outcome("exists", job_id, problem)
        if is_outcome_unknown(problem["status"]):
            return Outcome("unknown", job_id, problem)
        invalid = problem is not _UNLISTED and problem["status"] in (400, 409, 413, 422)
        if item.doubtful and not invalid:
            return Outcome("unknown", job_id, _UNKNOWN)
        return Outcome("refused", job_id, problem)


def _log_purge(job_id: str, answer: Any) -> None:
    for warning in answer.get("warnings", ()):
        logger.warning("Purge of job %s: %s", job_id, warning)
    if "cancels" in answer:
        logger.warning("Purge of job %s: it cancels %s", job_id, ", ".join(answer["cancels"]))
