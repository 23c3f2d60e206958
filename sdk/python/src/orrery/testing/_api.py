"""Answers the clients' calls in place of the HTTP API."""

from __future__ import annotations

from collections.abc import Mapping
from copy import deepcopy
from http.client import HTTPMessage
from typing import Any, TypeVar, cast
from urllib.parse import parse_qsl, unquote

from .._client.async_client import AsyncClient
from .._client.calls import Call, End, Request
from .._client.sync_client import Client
from .._errors import JobNotCompletedError
from .._protocol.http import Response
from .._protocol.value_limit import BYTES_MAX
from .._tasks.job_rules import Refusal
from .._values.parsing import parse
from ._agenda import Agenda
from ._driver import Driver, Work, drive, drive_async
from ._flows import Flows, RetryWish
from ._frozen import check_job, refuse_new_retry_options
from ._jobs import Jobs
from ._replays import replay_page, replay_verdict
from ._requests import not_modelled, parts_of, read_body
from ._schedules import Schedules
from ._stored_job import StoredJob
from ._stream_source import Streams
from ._submissions import find_unique, submit

T = TypeVar("T")

_URL = "http://test-node.invalid"
_SIGNAL_BYTES_MAX = 65_536


class Api:
    def __init__(self, jobs: Jobs, driver: Driver) -> None:
        self.streams = Streams(jobs, driver)
        self._jobs = jobs
        self._driver = driver
        self._schedules = Schedules()
        self._flows = Flows(jobs)

    def answer(self, call: Call[T]) -> Work[T]:
        """Eager jobs run when the call has its answers, so that their errors aren't the node's."""
        # New jobs go to the first of these.
        touched = {self._driver.new_agenda(): None}
        error = None
        try:
            step = next(call)
            while True:
                if isinstance(step, Request):
                    step = call.send(self._respond(step, touched))
                    continue
                if isinstance(step, End) and (job := self._jobs.by_id.get(step.job_id)):
                    error = yield from self._driver.until_ended(job, step.seconds)
                step = call.send(None)
        except JobNotCompletedError as failure:
            raise failure from error
        except StopIteration as end:
            value = cast(T, end.value)
        for agenda in touched:
            yield from self._driver.eagerly(agenda)
        return value

    def _respond(self, request: Request, touched: dict[Agenda[StoredJob], None]) -> Response:
        headers = HTTPMessage()
        try:
            with self._jobs.lock:
                return Response(200, headers, self._route(request, headers, touched))
        except Refusal as refusal:
            return Response(refusal.status, headers, refusal.problem)

    def _route(
        self, request: Request, headers: HTTPMessage, touched: dict[Agenda[StoredJob], None]
    ) -> Any:
        jobs = self._jobs
        path, _, query_text = request.path.partition("?")
        query, body = dict(parse_qsl(query_text)), (request.body or b"null").decode()
        key = request.headers.get("idempotency-key")
        match [request.method, *map(unquote, path.split("/")[1:])]:
            case ["POST", "job"]:
                job, how = self._submit(body, key, next(iter(touched)))
                touched[job.agenda] = None
                if how is not None:
                    headers["deduplicated"] = how
                return parse(job.text())
            case ["POST", "jobs", "batch"]:
                raise Refusal(400, "requests cost the test node nothing: send the jobs one by one")
            case ["POST", "jobs"]:
                return self._submit_many(body, next(iter(touched)))
            case ["GET", "jobs"] if query.keys() <= {"state", "name", "queue", "tag"}:
                shown = [parse(job.text()) for job in jobs.by_id.values()]
                return {"jobs": [job for job in shown if _matches(job, query)], "cursor": None}
            case ["GET", "jobs"] if query == {"waitingFor": "any"}:
                shown = [parse(job.text()) for job in jobs.unfinished if job.awaited]
                return {"jobs": shown, "cursor": None}
            case ["GET", "jobs", "unique"]:
                return parse(find_unique(jobs, query.get("key", ""), query.get("queue")).text())
            case ["DELETE", "jobs", "unique"]:
                jobs.cancel(job := find_unique(jobs, query.get("key", ""), query.get("queue")))
            case ["POST", "flow"]:
                return self._flows.submit(body, next(iter(touched))).view()
            case ["GET", "flow", flow_id]:
                return self._flows.find(flow_id).view()
            case ["DELETE", "flow", flow_id]:
                (flow := self._flows.find(flow_id)).cancel()
                touched[flow.agenda] = None
                return flow.view()
            case ["POST", "flow", flow_id, "revoke"]:
                (flow := self._flows.find(flow_id)).revoke(query.get("key", ""))
                touched[flow.agenda] = None
                return flow.view()
            case ["GET", "limits"]:
                return {"valueBytesMax": BYTES_MAX}
            case ["GET", "schedules"]:
                return deepcopy(self._schedules.page(query))
            case ["POST", "schedule", schedule_id, "trigger"]:
                agenda = next(iter(touched))
                run = self._schedules.trigger(
                    schedule_id, lambda template: self._submit(template, None, agenda)[0]
                )
                return {"jobId": run.id}
            case [method, "schedule", *rest]:
                return deepcopy(self._schedules.answer(method, rest, parse(body) or {}))
            case ["GET", "replays"]:
                return replay_page(jobs, query["name"])
            case ["POST", "replays"]:
                report = parse(body)
                return replay_verdict(self._find(report["token"]), report)
            case ["GET", "job", job_id]:
                return parse(self._find(job_id).text())
            case ["POST", "job", _, "deadlock-check"]:
                return {"running": True}
            case ["GET", "job", job_id, "logs"]:
                log = self._find(job_id).log
                lines = [{"text": text} for text in log][int(query.get("after", 0)) :]
                return {"lines": lines, "next": len(log)}
            case ["GET", "job", job_id, "timeline"]:
                return {"entries": self._find(job_id).history.timeline()}
            case ["DELETE", "job", job_id]:
                jobs.cancel(job := self._find(job_id))
            case ["POST", "job", job_id, "revoke"]:
                if (job := self._find(job_id)).started_ms is None and not job.is_finished:
                    jobs.cancel(job)
            case ["POST", "job", job_id, "run"]:
                jobs.run_now(job := self._find(job_id))
            case ["POST", "job", job_id, "retry"]:
                warnings = self._retry(job := self._find(job_id), body if request.body else "{}")
                touched[job.agenda] = None
                return parse(job.text()) | ({"warnings": warnings} if warnings else {})
            case ["DELETE", "job", job_id, "signal", name] if query.keys() <= {"key", "olderThan"}:
                job, age_ms = self._find(job_id), int(query.get("olderThan", 0))
                until_ms = job.agenda.now_ms - age_ms
                return {"dropped": job.history.drop_signals(name, query.get("key"), until_ms)}
            case ["POST", "job", job_id, "signal", name] if query.keys() <= {"key"}:
                if len(request.body or b"") > _SIGNAL_BYTES_MAX:
                    raise Refusal(413, f"a signal's body can have {_SIGNAL_BYTES_MAX} bytes")
                warning = jobs.signal(job := self._find(job_id), name, body, key, query.get("key"))
                touched[job.agenda] = None
                return parse(job.text()) | ({"warnings": [warning]} if warning else {})
            case _:
                raise not_modelled(f"{request.method} {request.path}")
        touched[job.agenda] = None
        return parse(job.text())

    def _find(self, job_id: str) -> StoredJob:
        if (job := self._jobs.by_id.get(job_id.replace(",", "/"))) is None:
            raise Refusal(404, f"the test node has no job {job_id}")
        return job

    def _retry(self, job: StoredJob, body: str) -> list[str]:
        fields, payload = read_body(body)
        if "fromStep" in fields:
            raise not_modelled("retry from a step")
        refuse_new_retry_options(fields)
        flags = fields.get("fromStart", False), fields.get("acceptChange", False)
        wish = RetryWish(
            retry_alone=lambda: self._jobs.retry(job, payload, *flags),
            resumes_flow=fields.get("resumeFlow", False),
            is_plain=payload is None and not any(flags),
        )
        return self._flows.retry(job, wish)

    def _submit(
        self, body: str, key: str | None, agenda: Agenda[StoredJob]
    ) -> tuple[StoredJob, str | None]:
        request, payload = read_body(body)
        if "schedule" in request:
            raise not_modelled("option schedule in a job")
        check_job(request, payload or "null", key)
        return submit(self._jobs, request, payload or "null", key, agenda)

    def _submit_many(self, body: str, agenda: Agenda[StoredJob]) -> dict[str, Any]:
        accepted, errors = [], []
        for index, item in enumerate(parts_of(body)):
            try:
                accepted.append({"index": index, "id": self._submit(item, None, agenda)[0].id})
            except Refusal as refusal:
                errors.append({"index": index, **refusal.problem})
        return {"jobs": accepted, "errors": errors}


class ApiClient(Client):
    def __init__(self, api: Api) -> None:
        super().__init__(_URL, "")
        self._api = api
        self._streams = api.streams

    def _or_stand_in(self) -> Client:
        return self

    def _run(self, call: Call[T]) -> T:
        return drive(self._api.answer(call))


class AsyncApiClient(AsyncClient):
    def __init__(self, api: Api) -> None:
        super().__init__(_URL, "")
        self._api = api
        self._streams = api.streams

    def _or_stand_in(self) -> AsyncClient:
        return self

    async def _run(self, call: Call[T]) -> T:
        return await drive_async(self._api.answer(call))


def _matches(job: Mapping[str, Any], query: Mapping[str, str]) -> bool:
    return all(
        value in job["tags"] if name == "tag" else value == job[name]
        for name, value in query.items()
    )
