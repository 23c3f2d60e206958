"""The clients through which tasks are submitted."""

import contextlib
import logging
import os
import ssl
import threading
from collections.abc import Iterator, Sequence
from typing import Any

from .._protocol import stand_in
from .._protocol.http import DEFAULT_URL
from .async_client import AsyncClient
from .sync_client import Client

logger = logging.getLogger("orrery")

_lock = threading.Lock()
_settings: dict[str, Any] = {}
_client: Client | None = None
_async_client: AsyncClient | None = None
_worker_urls: Sequence[str] = ()
"""Those of the latest worker of this process."""


def configure(
    url: str | Sequence[str] | None = None,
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


def note_worker(urls: Sequence[str]) -> None:
    global _worker_urls
    _worker_urls = urls


def _client_settings() -> dict[str, Any]:
    """Warns if the new client will use the default address, and this process's worker doesn't."""
    is_chosen = configured("url") or os.environ.get("ORRERY_URL") or stand_in.active
    urls = [url.rstrip("/").replace("//localhost:", "//127.0.0.1:") for url in _worker_urls]
    if urls and not is_chosen and DEFAULT_URL not in urls:
        logger.warning(
            "Calls such as .delay submit to %s, and not to the url of the Worker, %s. To choose"
            " their node, call orrery.configure(url, key), or set ORRERY_URL",
            DEFAULT_URL,
            _worker_urls[0],
        )
    return _settings


def default_client() -> Client:
    """The client of `.delay`, for calls such as `submit_many` and `job`."""
    global _client
    if (client := _client) is None:
        with _lock:
            client = _client = _client or Client(**_client_settings())
    return client


def default_async_client() -> AsyncClient:
    """The client of `.delay_async`."""
    global _async_client
    if (client := _async_client) is None:
        with _lock:
            client = _async_client = _async_client or AsyncClient(**_client_settings())
    return client
