"""The clients through which tasks are submitted."""

import contextlib
import ssl
import threading
from collections.abc import Iterator
from typing import Any

from .async_client import AsyncClient
from .sync_client import Client

_lock = threading.Lock()
_settings: dict[str, Any] = {}
_client: Client | None = None
_async_client: AsyncClient | None = None


def configure(
    url: str | None = None,
    key: str | None = None,
    *,
    attempts: int = 6,
    ca_file: str | None = None,
    ssl_context: ssl.SSLContext | None = None,
) -> None:
    """Says where `.delay` submits to, with the arguments of `Client`.

    A `Worker` without a `url` of its own connects there too.
    """
    global _settings, _client, _async_client
    tls = {"ca_file": ca_file, "ssl_context": ssl_context}
    with _lock:
        previous, _client, _async_client = _client, None, None
        _settings = {"url": url, "key": key, "attempts": attempts, **tls}
    if previous is not None:
        previous.close()


@contextlib.contextmanager
def redirected(url: str) -> Iterator[None]:
    """Configures a node without keys, and afterwards what was configured before."""
    before = _settings
    configure(url)
    try:
        yield
    finally:
        configure(**before)


def configured(name: str) -> Any:
    """An argument of `configure`, or `None`."""
    return _settings.get(name)


def default_client() -> Client:
    """The client of `.delay`, for calls such as `submit_many` and `job`."""
    global _client
    if (client := _client) is None:
        with _lock:
            client = _client = _client or Client(**_settings)
    return client


def default_async_client() -> AsyncClient:
    """The client of `.delay_async`."""
    global _async_client
    if (client := _async_client) is None:
        with _lock:
            client = _async_client = _async_client or AsyncClient(**_settings)
    return client
