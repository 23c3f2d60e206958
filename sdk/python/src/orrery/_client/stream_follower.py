"""Follows a job's stream from one connection to the next, with and without asyncio."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import AsyncGenerator, AsyncIterator, Generator, Iterator, Mapping
from contextlib import AbstractAsyncContextManager, AbstractContextManager, aclosing, closing
from typing import Protocol

from .._errors import RefusedError, UnreachableError
from .._protocol.http import Response, check_header
from .calls import backoff, job_path
from .stream_events import Frame, FrameReader, StreamEvent

logger = logging.getLogger("orrery")

SILENT_SECONDS_MAX = 35.0
"""A node sends a heartbeat every 15 s. Proxies such as Nginx give up on us after 60 s."""
_PAUSE_SECONDS_MAX = 10
_FAILURES_TO_WARN = 7
NO_SUCH_ROUTE = "urn:orrery:problem:no-such-route"
"""The url is wrong, or that of a node without an API."""


class StreamSource(Protocol):
    """A `Transport`, or a test node."""

    def follow(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> AbstractContextManager[tuple[Response, Iterator[bytes]]]: ...

    def follow_async(
        self, path: str, headers: Mapping[str, str], timeout: float
    ) -> AbstractAsyncContextManager[tuple[Response, AsyncIterator[bytes]]]: ...


class Follower:
    """One reader's place in the stream, and what it makes of each response."""

    def __init__(
        self,
        source: StreamSource,
        job_id: str,
        last_event_id: str | None,
        attempts: int,
        follows: bool,
    ) -> None:
        """Unless it `follows`, the end comes after what is stored now."""
        self.source = source
        self.job_id = job_id
        self.is_over = False
        self.attempts: int | None = attempts
        """How many connections may fail. One that follows has no limit after a node's answer."""
        self._path = f"{job_path(job_id)}/stream" + ("" if follows else "?follow=false")
        self._follows = follows
        self._last_id = last_event_id and check_header(last_event_id, "the last event's id")
        self._reader = FrameReader()
        self._failures = 0
        self._asked_seconds = 0.0

    def request(self, timeout: float | None = None) -> tuple[str, dict[str, str], float]:
        """The arguments of `follow`."""
        place = {"last-event-id": self._last_id} if self._last_id else {}
        return self._path, {"accept": "text/event-stream", **place}, timeout or SILENT_SECONDS_MAX

    def begin(self, response: Response) -> None:
        """Raises unless events follow, or the stream `is_over`."""
        self._reader, self._asked_seconds = FrameReader(), response.retry_after
        status = response.status
        if status == 204:
            self.is_over = True
        elif status == 200 and response.headers.get_content_type() == "text/event-stream":
            self.attempts = None if self._follows else self.attempts
        elif response.ok:
            detail = "the response is no stream of events: is the url that of a node?"
            raise RefusedError(status, {"status": status, "detail": detail})
        elif status == 404 and response.body.get("type") != NO_SUCH_ROUTE:
            detail = f"there is no job {self.job_id}"
            raise RefusedError(status, {**response.body, "detail": detail})
        else:
            raise response.refusal()

    def read(self, piece: bytes) -> list[Frame]:
        frames = self._reader.read(piece)
        for frame in frames:
            self._last_id = frame.id or self._last_id
            self.is_over |= frame.name == "end"
        # Each connection begins with `job`, so only what follows shows that it works.
        if not frames or frames[-1].name != "job":
            self._failures = 0
        return frames

    def pause_after(self, error: RefusedError | UnreachableError | None) -> float:
        """A connection has ended before the stream. Raises the error, unless another follows."""
        self._failures += 1
        if error is not None:
            is_spent = self.attempts is not None and self._failures >= self.attempts
            if is_spent or not is_passing(error):
                raise error
            if self._failures == _FAILURES_TO_WARN:
                logger.warning("The stream of job %s keeps reconnecting: %s", self.job_id, error)
        asked, self._asked_seconds = self._asked_seconds, 0
        return min(_PAUSE_SECONDS_MAX, max(asked, backoff(self._failures)))


def is_passing(error: RefusedError | UnreachableError) -> bool:
    return isinstance(error, UnreachableError) or error.status in (408, 429) or error.status >= 500


def frames(follower: Follower) -> Generator[list[Frame]]:
    """Gives those that have arrived together, and none for a heartbeat or a lost connection."""
    while True:
        failure = None
        try:
            with follower.source.follow(*follower.request()) as (response, pieces):
                follower.begin(response)
                while not follower.is_over and (piece := next(pieces, b"")):
                    yield follower.read(piece)
        except (RefusedError, UnreachableError) as error:
            failure = error
        if follower.is_over:
            return
        seconds = follower.pause_after(failure)
        yield []
        time.sleep(seconds)


async def frames_async(follower: Follower) -> AsyncGenerator[list[Frame]]:
    while True:
        failure = None
        try:
            async with follower.source.follow_async(*follower.request()) as (response, pieces):
                follower.begin(response)
                while not follower.is_over and (piece := await anext(pieces, b"")):
                    yield follower.read(piece)
        except (RefusedError, UnreachableError) as error:
            failure = error
        if follower.is_over:
            return
        seconds = follower.pause_after(failure)
        yield []
        await asyncio.sleep(seconds)


def events(follower: Follower) -> Generator[StreamEvent]:
    with closing(frames(follower)) as arriving:
        for some in arriving:
            yield from map(Frame.event, some)


async def events_async(follower: Follower) -> AsyncGenerator[StreamEvent]:
    async with aclosing(frames_async(follower)) as arriving:
        async for some in arriving:
            for frame in some:
                yield frame.event()
