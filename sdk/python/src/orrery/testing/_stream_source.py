"""Answers `GET /job/{id}/stream`. A reader that has had all events runs the job further."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import AsyncGenerator, AsyncIterator, Iterator, Mapping
from http.client import HTTPMessage
from urllib.parse import unquote

from .._client.stream_events import Frame
from .._protocol.http import Response
from ._driver import Driver, Work, drive, drive_async
from ._jobs import Jobs
from ._stored_job import StoredJob

_EVENT_ID = re.compile(r"(\d{1,9})(?:-([a-z]+))?")


class _Reader:
    def __init__(
        self, jobs: Jobs, driver: Driver, job: StoredJob, place: int, follows: bool
    ) -> None:
        self._jobs = jobs
        self._driver = driver
        self._job = job
        self._place = place
        self._follows = follows
        self._shown: Frame | None = None

    def next_piece(self) -> Work[bytes]:
        job = self._job
        if self._shown is not None:
            yield from self._driver.until_ended(job, None, self._has_entries)
        with self._jobs.lock:
            frames = [] if self._shown == (shown := _job_frame(job)) else [shown]
            if self._place > len(job.stream.entries):  # The id is of an earlier job.
                frames.append(Frame("discard", "0", b'{"step":null}'))
                self._place = 0
            for at, entry in enumerate(job.stream.entries[self._place :], self._place + 1):
                data = entry.data.encode(errors="backslashreplace")
                frames.append(Frame("discard" if entry.value is None else "chunk", str(at), data))
            self._shown, self._place = shown, len(job.stream.entries)
            if job.is_finished or not self._follows:
                data = json.dumps({"state": job.shown_state}).encode()
                frames.append(Frame("end", f"{self._place}-{job.shown_state}", data))
        return b"".join(frame.text() for frame in frames)

    def _has_entries(self) -> bool:
        return self._place < len(self._job.stream.entries)


class Streams:
    def __init__(self, jobs: Jobs, driver: Driver) -> None:
        self._jobs = jobs
        self._driver = driver

    @contextlib.contextmanager
    def follow(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> Iterator[tuple[Response, Iterator[bytes]]]:
        response, reader = self._open(path, headers)

        def pieces() -> Iterator[bytes]:
            while reader is not None:
                yield drive(reader.next_piece())

        yield response, pieces()

    @contextlib.asynccontextmanager
    async def follow_async(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> AsyncIterator[tuple[Response, AsyncIterator[bytes]]]:
        response, reader = self._open(path, headers)

        async def pieces() -> AsyncGenerator[bytes]:
            while reader is not None:
                yield await drive_async(reader.next_piece())

        async with contextlib.aclosing(pieces()) as arriving:
            yield response, arriving

    def _open(self, path: str, asked: Mapping[str, str]) -> tuple[Response, _Reader | None]:
        headers = HTTPMessage()
        job = self._jobs.by_id.get(unquote(path.split("/")[2]).replace(",", "/"))
        if job is None:
            return Response(404, headers, {"status": 404}), None
        if (last := _EVENT_ID.fullmatch(asked.get("last-event-id", "0"))) is None:
            problem = {"status": 400, "detail": "Last-Event-ID is not the id of an event"}
            return Response(400, headers, problem), None
        if last[2] == job.state and job.is_finished and int(last[1]) == len(job.stream.entries):
            return Response(204, headers, None), None
        headers["content-type"] = "text/event-stream"
        reader = _Reader(self._jobs, self._driver, job, int(last[1]), "?follow=false" not in path)
        return Response(200, headers, None), reader


def _job_frame(job: StoredJob) -> Frame:
    shown = json.loads(job.text())
    fields = {name: shown[name] for name in ("id", "state", "attempt", "progress", "status")}
    return Frame("job", None, json.dumps(fields).encode())
