"""Finds out whether the addresses of a client belong to one cluster."""

import contextlib
import logging
import ssl
import threading
import time
from collections.abc import Sequence

from .._errors import UnreachableError
from .._protocol.http import Transport
from .._protocol.tls import TlsSettings

logger = logging.getLogger("orrery")

_ANSWER_SECONDS = 10
_PAUSE_SECONDS_MIN = 1.0
_PAUSE_SECONDS_MAX = 60.0


class StoreComparison:
    """Asks each of several addresses until it has answered once, and warns if two stores differ."""

    def __init__(self, urls: Sequence[str], tls: TlsSettings | ssl.SSLContext) -> None:
        self._tls = tls
        self._to_ask = list(urls) if len(urls) > 1 else []
        self._urls_by_store: dict[str, str] = {}
        self._due = 0.0
        self._pause = _PAUSE_SECONDS_MIN
        self._lock = threading.Lock()

    def ask_if_due(self) -> None:
        """Asks in the background. The pause between two rounds doubles."""
        if not self._to_ask:
            return
        with self._lock:
            if time.monotonic() < self._due:
                return
            self._due = time.monotonic() + self._pause
            self._pause = min(2 * self._pause, _PAUSE_SECONDS_MAX)
            urls, self._to_ask = self._to_ask, []
        with contextlib.suppress(RuntimeError):  # No thread starts while the interpreter ends.
            for url in urls:
                threading.Thread(
                    target=self._ask, args=(url,), name="orrery-checks", daemon=True
                ).start()

    def _ask(self, url: str) -> None:
        store, has_answered = None, False
        with (
            contextlib.suppress(UnreachableError),
            contextlib.closing(Transport(url, "", self._tls)) as transport,
        ):
            response = transport.send("GET", "/readyz", None, _ANSWER_SECONDS)
            store = response.headers.get("node-store")
            # A proxy answers with a server's error for a node that is down.
            has_answered = bool(store) or response.status < 500
        with self._lock:
            if not has_answered:
                self._to_ask.append(url)
                return
            if not store or store in self._urls_by_store:
                return
            self._urls_by_store[store] = url
            if len(self._urls_by_store) != 2:
                return
            other = next(iter(self._urls_by_store.values()))
        logger.warning(
            "%s has another store than %s, and so other jobs."
            " Give only the addresses of one cluster",
            url,
            other,
        )
