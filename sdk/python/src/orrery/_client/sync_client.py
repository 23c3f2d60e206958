"""The synchronous client."""

from __future__ import annotations

import math
import ssl
import time
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from concurrent import futures
from functools import partial
from typing import Any, Generic, Self, TypeVar, Unpack, cast, overload

from .._errors import UnreachableError
from .._handler.definition import Handler
from .._job import Job, JobState
from .._protocol import stand_in
from .._protocol.http import Response
from .._protocol.keys import Key
from .._protocol.options import JobChanges, NewJob, SubmitOptions, job_request, payload_for
from .._protocol.per_process import PerProcess
from .._protocol.task_results import read_any_result
from .._protocol.tls import client_tls
from .._upgrades import refuse_compat_variable
from .._values.durations import Duration
from .batcher import Batcher
from .calls import (
    Call,
    Calls,
    End,
    Outcome,
    Request,
    Submitted,
    check_deadlock,
    id_to_command,
    job_path,
    refuse_to_wait,
)
from .end_watcher import EndWatcher
from .failover import transport_to
from .job_filter import JobFilter, TakesFilters, list_query
from .stream_events import StreamEvent, kept_values
from .stream_follower import Follower, StreamSource, events
from .stream_response import StreamResponse, WebRequest, stream_response
from .tenants import TenantLimits, tenant_path, tenant_request

P = TypeVar("P")
R = TypeVar("R")


class Client:
    """Submits and reads jobs. Make one and share it between threads, also across a fork.

    Args:
        url: of any node, or a list of several: the first is used, and another when it fails.
            Default: `ORRERY_URL`, or else `http://127.0.0.1:8080`.
        key: the API key. Default: `ORRERY_KEY`.
        attempts: how often a call is tried, if it is safe to repeat.
        ca_file: the certificates to trust for HTTPS, instead of the system's.
        ssl_context: for HTTPS, instead of `ca_file`.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        key: str | None = None,
        *,
        attempts: int = 6,
        ca_file: str | None = None,
        ssl_context: ssl.SSLContext | None = None,
    ) -> None:
        refuse_compat_variable()
        self._transport = transport_to(url, key, client_tls(ca_file, ssl_context))
        self._streams: StreamSource = self._transport
        self._calls = Calls(attempts, self._transport)
        self._batcher = PerProcess(partial(Batcher, self._transport))
        self._ends = PerProcess(partial(EndWatcher, self._transport))

    @overload
    def submit(
        self,
        job: Handler[P, R],
        payload: P,
        *,
        idempotency_key: str | None = None,
        **options: Unpack[SubmitOptions],
    ) -> JobHandle[R]: ...
    @overload
    def submit(
        self,
        job: str,
        payload: object = None,
        *,
        idempotency_key: str | None = None,
        **options: Unpack[SubmitOptions],
    ) -> JobHandle[Any]: ...
    def submit(
        self,
        job: Handler[Any, Any] | str,
        payload: object = None,
        *,
        idempotency_key: str | None = None,
        **options: Unpack[SubmitOptions],
    ) -> JobHandle[Any]:
        """Submits a job for a handler or a name, and returns when it is stored."""
        request = job_request(job, {**options, "payload": payload})
        submitted = self._run(self._calls.submit(request, idempotency_key))
        return JobHandle(self, submitted, None if isinstance(job, str) else job)

    def submit_many(self, jobs: Iterable[NewJob]) -> list[Outcome]:
        """Submits jobs with few requests, and returns an outcome for each, in their order."""
        return self._run(self._calls.submit_many(jobs))

    def submit_flow(self, flow: Mapping[str, Any]) -> Any:
        """Submits the body of `POST /flow`, and returns the flow."""
        return self._run(self._calls.submit_flow(flow))

    def job(self, job_id: str) -> JobHandle[Any]:
        """The handle of an existing job. Sends no request."""
        return JobHandle(self, Submitted(job_id), None)

    def find_unique(self, key: str, *, queue: str | None = None) -> Job | None:
        """The latest job with this `unique` key, while it is unfinished or holds the key.

        An API key with namespaces must name the job's `queue`.
        """
        return self._run(self._calls.by_unique_key("GET", key, queue))

    def cancel_unique(self, key: str, *, queue: str | None = None) -> Job | None:
        """Cancels the job of `find_unique`, and returns it. `None`: there is none."""
        return self._run(self._calls.by_unique_key("DELETE", key, queue))

    def get_tenant(self, key: str, *, namespace: str | None = None) -> Any:
        """The limits of a concurrency key over all queues, and how many of its jobs run."""
        return self._run(self._calls.request("GET", tenant_path(key, namespace)))

    def put_tenant(
        self, key: str, *, namespace: str | None = None, **limits: Unpack[TenantLimits]
    ) -> Any:
        """Sets the given limits, also for waiting jobs. `None`: the default; `"none"`: no limit."""
        path = tenant_path(key, namespace)
        return self._run(self._calls.request("PUT", path, tenant_request(limits)))

    def delete_tenant(self, key: str, *, namespace: str | None = None) -> Any:
        """Removes a tenant's own limits, so that it has the default ones. Its jobs stay."""
        return self._run(self._calls.request("DELETE", tenant_path(key, namespace)))

    @overload
    def jobs(
        self,
        *,
        state: JobState | None = None,
        name: str | None = None,
        queue: str | None = None,
        tag: str | None = None,
    ) -> Iterator[Job]: ...
    @overload
    def jobs(
        self: TakesFilters,
        *,
        state: JobState | None = None,
        name: str | None = None,
        queue: str | None = None,
        tag: str | None = None,
        **filters: Unpack[JobFilter],
    ) -> Iterator[Job]: ...
    def jobs(
        self,
        *,
        state: JobState | None = None,
        name: str | None = None,
        queue: str | None = None,
        tag: str | None = None,
        **filters: Unpack[JobFilter],
    ) -> Iterator[Job]:
        """The jobs that match, read page by page."""
        query = {"state": state, "name": name, "queue": queue, "tag": tag, **list_query(filters)}
        cursor = None
        while True:
            jobs, cursor = self._run(self._calls.page_of_jobs(query, cursor))
            yield from jobs
            if cursor is None:
                return

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Sends any request of the HTTP API, and returns the parsed answer."""
        return self._run(self._calls.request(method, path, body))

    def close(self) -> None:
        """Closes the idle connections."""
        self._transport.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _or_stand_in(self) -> Client:
        return self if (node := stand_in.active) is None else node.client

    def _run(self, call: Call[R]) -> R:
        if (client := self._or_stand_in()) is not self:
            return client._run(call)
        try:
            step = next(call)
            while True:
                if isinstance(step, End):
                    step = call.send(self._end(step))
                    continue
                if not isinstance(step, Request):
                    time.sleep(step)
                    step = next(call)
                    continue
                try:
                    response = self._send(step)
                except UnreachableError as error:
                    step = call.throw(error)
                else:
                    step = call.send(response)
        except StopIteration as end:
            return cast(R, end.value)
        finally:
            call.close()

    def _send(self, request: Request) -> Response:
        batcher = self._batcher()
        if batcher.takes(request):
            return batcher.send(request)
        return self._transport.send(*request)

    def _end(self, end: End) -> object:
        ended = self._ends().wait(end.job_id)
        deadline = math.inf if end.seconds is None else time.monotonic() + end.seconds
        try:
            if (checks := end.checks) is None:
                return ended.result() if futures.wait([ended], end.seconds).done else None
            while True:
                if futures.wait([ended], checks.seconds_until(deadline)).done and ended.result():
                    return ended.result()
                self._run(check_deadlock(checks))
                if ended.done() or time.monotonic() >= deadline:
                    return ended.result() if ended.done() else None
        finally:
            ended.cancel()


class JobHandle(Generic[R]):
    """One job, whose result is an `R`."""

    def __init__(
        self, client: Client, submitted: Submitted, handler: Handler[Any, R] | None
    ) -> None:
        self.id = submitted.id
        self.deduplicated = submitted.deduplicated
        """For an earlier job: `kept`, `replaced`, `debounced`, `throttled` or `collected`."""
        self.warnings = submitted.warnings
        """Possible mistakes in the submission."""
        self._is_signal = submitted.is_signal
        self._is_item = submitted.is_item
        self._client = client._or_stand_in()
        self._calls = client._calls
        self._handler = handler

    def __repr__(self) -> str:
        return f"<JobHandle {self.id}>"

    def get(self) -> Job:
        """The job as it is now."""
        return self._client._run(self._calls.get(self.id))

    def wait(self, timeout: float | None = None) -> Job:
        """The job once it has finished in any way. Raises `TimeoutError` after `timeout` s."""
        refuse_to_wait(self._is_signal)
        return self._client._run(self._calls.wait(self.id, timeout))

    def result(self, timeout: float | None = None) -> R:
        """Waits for the result. Raises `JobNotCompletedError` if it failed or was cancelled."""
        refuse_to_wait(self._is_signal)
        value = self._client._run(self._calls.result(self.id, timeout))
        handler = self._handler
        return cast(R, read_any_result(value)) if handler is None else handler.read_result(value)

    def logs(self) -> list[str]:
        """The lines of its log."""
        return self._client._run(self._calls.logs(self.id))

    def stream(self, *, after: str | None = None) -> Generator[StreamEvent]:
        """Its stream from the start, or `after` the event with this id, until the job has ended.

        It reconnects by itself. To stop earlier, leave the loop.
        """
        return events(self._follower(after))

    def emitted(self) -> list[Any]:
        """The values that its steps have emitted so far, without those that were discarded."""
        return kept_values(events(self._follower(None, follows=False)))

    def stream_response(self, request: WebRequest) -> StreamResponse:
        """Passes its stream on to a browser. Takes the request of Django, Flask or FastAPI.

        It doesn't check who may see the job: do that first.
        """
        return stream_response(self._follower, request)

    def signal(
        self,
        name: str,
        body: object = None,
        *,
        key: Key | None = None,
        idempotency_key: str | None = None,
    ) -> None:
        """Sends it a signal for `ctx.wait_for`, and returns when that is durable.

        With `key`, only the wait that has this key takes it. The job takes one signal with the same
        name and `idempotency_key`, which the client's own retries don't need.
        """
        self._client._run(self._calls.signal(self._target, name, body, idempotency_key, key))

    def drop_signals(
        self, name: str, *, key: Key | None = None, older_than: Duration | None = None
    ) -> int:
        """Drops its unread signals of this name, and returns their number.

        With `key`, only those with this key. With `older_than`, only those of at least this age.
        """
        return self._client._run(self._calls.drop_signals(self._target, name, key, older_than))

    def timeline(self) -> Any:
        """Its steps, waits and children in order, as `GET /job/{id}/timeline` answers."""
        return self._client._run(self._calls.request("GET", f"{job_path(self.id)}/timeline"))

    def cancel(self) -> Job:
        """Cancels it. A running attempt is stopped afterwards."""
        return self._client._run(self._calls.cancel(self._target))

    def revoke(self) -> Job:
        """Cancels it unless it has started or finished, and returns it either way."""
        return self._client._run(self._calls.revoke(self._target))

    def retry(
        self,
        payload: object = ...,
        *,
        from_start: bool = False,
        accept_change: bool = False,
        resume_flow: bool = False,
        from_step: str | None = None,
        from_turn: int | None = None,
        rerun_id: str | None = None,
        only_items: bool = False,
        only_failed: bool = False,
    ) -> Job:
        """Runs a finished or held job again.

        `from_start` discards its steps and its checkpoint, and gives it new idempotency keys.
        With `accept_change`, a held job goes on although its code no longer fits its history.
        Its flow or chain goes on; after a compensation only with `resume_flow`.
        `from_step` runs that step and all after it again, also in a waiting or completed job.
        `from_turn` picks a use of a repeated name. A job takes each `rerun_id` only once.
        `only_items` keeps the steps of other keys.
        `only_failed` runs only the failed items of the fan-out `from_step`.
        """
        rerun = {"fromStep": from_step, "fromTurn": from_turn, "rerunId": rerun_id}
        rerun |= {"onlyItems": only_items or None}
        rerun |= {"onlyFailed": only_failed or None}
        if payload is not ...:
            payload = payload_for(self._handler, payload)
        return self._client._run(
            self._calls.retry(self._target, payload, from_start, accept_change, rerun, resume_flow)
        )

    def complete(
        self, result: R, *, drop_submissions: bool = False, idempotency_key: str | None = None
    ) -> Job:
        """Ends a waiting, held or failed job as if its handler had returned `result`.

        `drop_submissions`: although the jobs that its steps have submitted are never created.
        Calls with the same result and `idempotency_key` count once, as the client's retries do.
        """
        value = result if self._handler is None else self._handler._write_result(result)
        call = self._calls.complete(self._target, value, drop_submissions, idempotency_key)
        return self._client._run(call)

    def run_now(self) -> Job:
        """Runs a scheduled or retrying job now."""
        return self._client._run(self._calls.run_now(self._target))

    def update(self, **changes: Unpack[JobChanges]) -> Job:
        """Changes a job that waits."""
        if "payload" in changes:
            changes["payload"] = payload_for(self._handler, changes["payload"])
        return self._client._run(self._calls.update(self._target, changes))

    def purge(self, *, descendants: bool = False) -> None:
        """Deletes a finished job for good. With `descendants`, also the jobs that it has led to.

        Jobs that still wait for it in an upfront flow are cancelled.
        """
        self._client._run(self._calls.purge(self._target, descendants))

    @property
    def _target(self) -> str:
        return id_to_command(self.id, self._is_item)

    def _follower(self, last_event_id: str | None, follows: bool = True) -> Follower:
        source = self._client._or_stand_in()._streams
        return Follower(source, self.id, last_event_id, self._calls.attempts, follows)
