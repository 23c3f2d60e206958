"""The nodes behind a broker's URL, and their errors as Celery's callers expect them."""

import contextlib
import functools
import logging
import re
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any, TypeVar
from urllib.parse import urlencode

from celery import current_task
from celery.exceptions import ImproperlyConfigured
from kombu.exceptions import OperationalError

from .._client.calls import Request
from .._client.sync_client import Client
from .._errors import RefusedError, UnreachableError, UnsendableError
from .._protocol.http import Response, urls_of
from ._names import valid_name

logger = logging.getLogger("orrery")

T = TypeVar("T")

ONLY_TASKS = "format=celery"
"""The filter `where` that leaves out the other jobs of a queue."""

_OTHER_SCHEME = re.compile(r"(?!https?:)\w+://", re.IGNORECASE)
_NO_NEW_WORK = re.compile("the store (has no space left|could lose jobs)")
"""Only these texts tell a store that needs its operator from a short outage, which will pass."""
_TASK_PATIENCE_SECONDS = 300
"""How long a running task waits for a node. Giving up loses its retry or the rest of its chain."""


class NodeAwayError(Exception):
    """kombu repeats the call by Celery's retry policy, and then raises `OperationalError`."""


class _DirectClient(Client):
    """Joins no submissions to a batch, in which a node wouldn't know them as remote control."""

    def _send(self, request: Request) -> Response:
        return self._transport.send(*request)


class Nodes:
    _client_type = Client

    def __init__(self, connection: Any) -> None:
        self.options: Mapping[str, Any] = connection.transport_options
        prefix = self.options.get("global_keyprefix", "")
        self.prefix = prefix and valid_name(prefix)
        self.lease = self.options.get("lease", "15s")
        self.ca_file: str | None = self.options.get("ca_file")
        urls = connection.alt or [connection.hostname]
        self.urls = tuple(dict.fromkeys(urls_of([(url or "").strip() for url in urls])))
        # kombu's own failover would forget broker_transport.
        connection.cycle = None
        if other := _OTHER_SCHEME.match(self.urls[0]):
            raise ImproperlyConfigured(
                f"broker_url begins with {other[0]}, but broker_transport still names Orrery."
                " Remove broker_transport, and add `import orrery.celery` to your settings."
                " The URL alone then chooses the broker."
            )
        if connection.ssl:
            raise ImproperlyConfigured(
                "Orrery doesn't read broker_use_ssl. Remove it, write https in broker_url, and"
                " name your own certificate authority as ca_file in broker_transport_options."
            )
        try:
            self._client = _client_of(self.urls, self.ca_file, self._client_type)
        except UnsendableError as error:
            raise ImproperlyConfigured(
                "broker_url must look like http://127.0.0.1:8080, and an API key belongs"
                f" in the variable ORRERY_KEY ({error})."
            ) from None

    def queue(self, celery_queue: str) -> str:
        """The name of that queue on the nodes."""
        return valid_name(self.prefix + celery_queue)

    def count(self, queue: str, state: str) -> int:
        return int(self.request("GET", f"/jobs/counts?queue={queue}")["states"][state])

    def jobs(self, **query: object) -> Iterator[Any]:
        """The JSON of the jobs that match, in pages of `limit`."""
        while query.get("cursor", "") is not None:
            page = self.request("GET", f"/jobs?{urlencode(query)}")
            yield from page["jobs"]
            query["cursor"] = page["cursor"]

    def request(self, method: str, path: str, body: object = None) -> Any:
        return self.call(lambda client: client.request(method, path, body))

    def call(self, work: Callable[[Client], T]) -> T:
        """Tries each node, so `work` must be safe to repeat."""
        began = time.monotonic()
        while True:
            try:
                return self._try_each(work)
            except NodeAwayError as error:
                is_in_worker = current_task and not (
                    current_task.request.called_directly or current_task.request.is_eager
                )
                if not is_in_worker:
                    raise
                if time.monotonic() - began > _TASK_PATIENCE_SECONDS:
                    raise OperationalError(str(error)) from error
                logger.warning("The task %s waits for a node: %s", current_task.name, error)
                time.sleep(2)

    def _try_each(self, work: Callable[[Client], T]) -> T:
        # The client leaves a node that has failed.
        for _ in self.urls:
            try:
                return work(self._client)
            except (RefusedError, UnreachableError) as error:
                status = error.status if isinstance(error, RefusedError) else 503
                if status < 500 and status not in (408, 429):
                    raise OperationalError(f"Orrery has refused the request: {error}") from error
                last = error
        raise NodeAwayError(f"no node of broker_url takes the request: {last}") from last


class ControlNodes(Nodes):
    """For commands and revocations, which kombu would repeat while a limit or the store is full."""

    _client_type = _DirectClient

    def __init__(self, connection: Any, rate_patience_seconds: float = 30) -> None:
        super().__init__(connection)
        self._rate_patience_seconds = rate_patience_seconds

    def _try_each(self, work: Callable[[Client], T]) -> T:
        began, has_warned = time.monotonic(), False
        while True:
            try:
                return super()._try_each(work)
            except NodeAwayError as error:
                refusal = error.__cause__
                if not isinstance(refusal, RefusedError):
                    raise
                if refusal.status != 429 and not _NO_NEW_WORK.search(str(refusal)):
                    logger.warning("Celery's remote control waits for a node: %s", refusal)
                    raise
                is_rate = str(refusal.problem.get("type")).endswith("rate-limited")
                if not is_rate or time.monotonic() - began >= self._rate_patience_seconds:
                    raise OperationalError(
                        f"Orrery has refused Celery's remote control: {refusal}"
                    ) from refusal
                if not has_warned:
                    logger.warning("Celery's remote control waits for a rate limit: %s", refusal)
                has_warned = True
                time.sleep(1)


@contextlib.contextmanager
def unless_too_late() -> Iterator[None]:
    """Ignores the refusal of a command whose job has started, ended or gone meanwhile."""
    try:
        yield
    except RefusedError as error:
        if error.status not in (404, 409):
            raise


@functools.cache
def _client_of(urls: tuple[str, ...], ca_file: str | None, kind: type[Client]) -> Client:
    """All connections share it, and so keep away from a node that has failed."""
    return kind(urls, attempts=2, ca_file=ca_file)
