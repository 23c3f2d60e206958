"""Sends concurrent submissions together, in one `POST /jobs/batch`.

Calls that are made while a request is under way go in the next one. So a call on its own waits for
nothing. Under little load, the next request doesn't wait for the answer of a distant node. This is
below the retries: to each call it looks like one attempt of its own `POST /job`.
"""

import re
import threading
import time
from collections import deque
from concurrent.futures import Future, wait

from .._errors import UnreachableError
from .._protocol.http import Response, Transport
from .batch_format import (
    BYTES_MAX,
    CALL_BYTES_MAX,
    CALLS_MAX,
    UNSUPPORTED_SECONDS,
    batch_item,
    is_about_every_call,
    responses_of,
)
from .calls import Request
from .failover import Failover
from .retry_age import retry_age_header

STALL_SECONDS = 2
"""Calls wait no longer for an earlier request: its node may be dead while others work."""

_FEW_CALLS = 16
_FOLLOW_SECONDS = 0.01
"""While only few calls are under way, the next request follows after this long."""
_KEYED = re.compile(rb'"(?:concurrencyKey|unique|debounce|throttle|collect)"')
"""The order of such jobs matters, so no request follows theirs early."""

Answer = Future[Response | None]
"""None: send the request alone."""


class _Turn:
    """The right to send requests, one after another."""

    def __init__(self) -> None:
        self.requests: list[Request] = []
        """The calls of its request under way."""
        self.sent_at = time.monotonic()


class Batcher:
    """Safe to share between threads."""

    def __init__(self, transport: Transport | Failover) -> None:
        self._transport = transport
        self._alone_until = 0.0
        self._lock = threading.Lock()
        self._waiting: deque[tuple[Request, Answer]] = deque()
        self._turn: _Turn | None = None
        """That of the latest request, while it is under way."""
        self._calls_under_way = 0

    def takes(self, request: Request) -> bool:
        return (
            (request.method, request.path) == ("POST", "/job")
            and request.headers.get("prefer") == "return=minimal"
            and "." not in request.headers.get("batch-token", "")  # It was in a serial batch.
            and len(request.body or b"") <= CALL_BYTES_MAX
            and time.monotonic() >= self._alone_until
        )

    def send(self, request: Request) -> Response:
        """Sends a submission from this thread if none is under way, and otherwise with the next."""
        with self._lock:
            turn = None
            if self._turn is None:
                turn = self._turn = _Turn()
                self._note_sent(turn, [request])
        if turn is not None:
            try:
                return self._transport.send(*request)
            finally:
                self._go_on(turn)
        answer = self.add(request)
        try:
            while not answer.done():
                wait([answer], self.overtake(answer))
        except BaseException:
            answer.cancel()
            raise
        return answer.result() or self._transport.send(*request)

    def add(self, request: Request) -> Answer:
        """Has a submission sent by another thread. If the answer is cancelled in time, it isn't."""
        answer: Answer = Future()
        with self._lock:
            self._waiting.append((request, answer))
            if self._turn is not None:
                return answer
            turn = self._turn = _Turn()
        self._go_on(turn)
        return answer

    def overtake(self, answer: Answer) -> float:
        """Sends the waiting submissions, together, if the latest request takes too long.

        Returns the seconds after which whoever waits for `answer` should call it again.
        """
        with self._lock:
            if not self._waiting or self._turn is None:
                return STALL_SECONDS
            requests = self._turn.requests
            may_follow = (
                self._waiting[0][1] is answer  # One caller is enough to watch the time.
                and 0 < len(requests) <= self._calls_under_way < _FEW_CALLS
                and not any(_KEYED.search(request.body or b"") for request in requests)
            )
            patience = _FOLLOW_SECONDS if may_follow else STALL_SECONDS
            if (left := self._turn.sent_at + patience - time.monotonic()) > 0:
                return left
            turn = self._turn = _Turn()
        self._go_on(turn)
        return STALL_SECONDS

    def _note_sent(self, turn: _Turn, requests: list[Request]) -> None:
        """These calls take the place of the turn's earlier ones. The lock is held."""
        self._calls_under_way += len(requests) - len(turn.requests)
        turn.requests, turn.sent_at = requests, time.monotonic()
        if turn is self._turn and not (requests or self._waiting):
            self._turn = None

    def _go_on(self, turn: _Turn) -> None:
        with self._lock:
            self._note_sent(turn, [])
            if turn is not self._turn:
                return
        threading.Thread(
            target=self._drain, args=[turn], name="orrery-batches", daemon=True
        ).start()

    def _drain(self, turn: _Turn) -> None:
        while calls := self._take(turn):
            try:
                responses = self._send([request for request, _ in calls])
            except Exception as error:
                for _, answer in calls:
                    # One for each call, which notes its own idempotency key there.
                    own = UnreachableError(str(error))
                    own.__cause__ = error.__cause__ or error
                    own._was_sent = getattr(error, "_was_sent", True)
                    answer.set_exception(own)
            else:
                for (_, answer), response in zip(calls, responses, strict=True):
                    answer.set_result(response)

    def _take(self, turn: _Turn) -> list[tuple[Request, Answer]]:
        calls: list[tuple[Request, Answer]] = []
        size = 0
        with self._lock:
            while turn is self._turn and self._waiting and len(calls) < CALLS_MAX:
                request, answer = self._waiting[0]
                size += len(request.body or b"") + 300
                if calls and size > BYTES_MAX:
                    break
                self._waiting.popleft()
                if answer.set_running_or_notify_cancel():
                    calls.append((request, answer))
            self._note_sent(turn, [request for request, _ in calls])
        return calls

    def _send(self, requests: list[Request]) -> list[Response | None]:
        if len(requests) == 1:
            return [self._transport.send(*requests[0])]
        items = (batch_item(request.body or b"", request.headers) for request in requests)
        body = b'{"submissions":[' + b",".join(items) + b"]}"
        headers = retry_age_header(int(request.headers.get("retry-age", 0)) for request in requests)
        response = self._transport.send("POST", "/jobs/batch", body, requests[0].timeout, headers)
        if is_about_every_call(response.status):
            return [response] * len(requests)
        if len(responses := responses_of(response)) == len(requests):
            return [*responses]
        if response.status != 400:
            self._alone_until = time.monotonic() + UNSUPPORTED_SECONDS
        return [None] * len(requests)
