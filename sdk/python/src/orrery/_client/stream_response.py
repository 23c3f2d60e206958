"""Passes a job's stream on from a route of the application, under WSGI or ASGI.

The status must be known before the body begins, so a first request only asks for that. The body
then makes a connection of its own, because a server may never read it, or do so in another thread.
"""

from __future__ import annotations

import logging
from collections.abc import AsyncGenerator, Callable, Generator
from contextlib import aclosing, closing
from typing import Any, NamedTuple, Protocol

from .._errors import RefusedError, UnreachableError, UnsendableError
from .stream_events import Frame
from .stream_follower import NO_SUCH_ROUTE, Follower, frames, frames_async, is_passing

logger = logging.getLogger("orrery")

_FIRST_ANSWER_SECONDS_MAX = 5
_HEARTBEAT = b":\n\n"
_HEADERS = {
    "Content-Type": "text/event-stream",
    "Cache-Control": "no-store, no-transform",
    "X-Accel-Buffering": "no",
    "X-Content-Type-Options": "nosniff",
}

FollowerFrom = Callable[[str | None], Follower]
"""Makes the follower of one job, from the last event's id."""


class WebRequest(Protocol):
    """The request of Django, Flask, FastAPI or a similar framework."""

    @property
    def headers(self) -> Any: ...


class StreamResponse(NamedTuple):
    """What your route answers with. A view of Flask can return it as it is."""

    body: Any
    """An iterator of bytes, which is asynchronous if the request has come through ASGI."""
    status: int
    headers: dict[str, str]


def stream_response(follower_from: FollowerFrom, request: WebRequest) -> StreamResponse:
    answer = _Answer(follower_from, request, is_async=hasattr(request, "scope"))
    if (follower := answer.follower) is not None:
        try:
            with follower.source.follow(*follower.request(_FIRST_ANSWER_SECONDS_MAX)) as (head, _):
                follower.begin(head)
        except (RefusedError, UnreachableError) as error:
            answer.status = _status_after(follower, error)
    return answer.response()


async def stream_response_async(follower_from: FollowerFrom, request: WebRequest) -> StreamResponse:
    answer = _Answer(follower_from, request, is_async=not hasattr(request, "environ"))
    if (follower := answer.follower) is not None:
        asking = follower.source.follow_async(*follower.request(_FIRST_ANSWER_SECONDS_MAX))
        try:
            async with asking as (head, _):
                follower.begin(head)
        except (RefusedError, UnreachableError) as error:
            answer.status = _status_after(follower, error)
    return answer.response()


class _Answer:
    def __init__(self, follower_from: FollowerFrom, request: WebRequest, is_async: bool) -> None:
        """Django would hold back a body of the other kind than its server's until the job's end."""
        self.status = 200
        self.follower: Follower | None = None
        self._is_async = is_async
        try:
            self.follower = follower_from(request.headers.get("Last-Event-ID"))
        except UnsendableError:
            self.status = 400

    def response(self) -> StreamResponse:
        body = _body_async if self._is_async else _body
        if self.follower is None or self.follower.is_over or self.status != 200:
            status = 204 if self.status == 200 else self.status
            return StreamResponse(body(None), status, {"Cache-Control": "no-store"})
        self.follower.attempts = None
        return StreamResponse(body(self.follower), 200, dict(_HEADERS))


def _status_after(follower: Follower, error: RefusedError | UnreachableError) -> int:
    """An `EventSource` gives up for good on any status but 200, so a passing fault gets that."""
    if isinstance(error, UnreachableError) or is_passing(error):
        return 200
    if error.status in (400, 404) and error.problem.get("type") != NO_SUCH_ROUTE:
        return error.status
    logger.error("The stream of job %s can't be passed on: %s", follower.job_id, error)
    return 502


def _text_of(some: list[Frame]) -> bytes:
    """A server of WSGI learns only from a write that the browser has gone."""
    return b"".join(frame.text() for frame in some) or _HEARTBEAT


def _body(follower: Follower | None) -> Generator[bytes]:
    if follower is None:
        return
    yield _HEARTBEAT  # Servers send the headers only with the first piece.
    try:
        with closing(frames(follower)) as arriving:
            yield from map(_text_of, arriving)
    except RefusedError:
        pass  # The browser asks again, and then gets a status.


async def _body_async(follower: Follower | None) -> AsyncGenerator[bytes]:
    if follower is None:
        return
    yield _HEARTBEAT
    try:
        async with aclosing(frames_async(follower)) as arriving:
            async for some in arriving:
                yield _text_of(some)
    except RefusedError:
        pass
