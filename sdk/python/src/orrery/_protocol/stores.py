"""Finds out whether the addresses of a client or a worker belong to one cluster."""

import contextlib
import logging
import ssl
import threading
from collections.abc import Sequence

from .._errors import UnreachableError
from .http import Transport
from .tls import TlsSettings

logger = logging.getLogger("orrery")

_ANSWER_SECONDS = 10


def compare_stores(urls: Sequence[str], tls: TlsSettings | ssl.SSLContext) -> None:
    """Asks each of several addresses once, in the background, and warns if two stores differ."""
    urls_by_store: dict[str, str] = {}
    lock = threading.Lock()

    def ask(url: str) -> None:
        with (
            contextlib.suppress(UnreachableError),
            contextlib.closing(Transport(url, "", tls)) as transport,
        ):
            response = transport.send("GET", "/readyz", None, _ANSWER_SECONDS)
            store = response.headers.get("node-store")
            with lock:
                if not store or store in urls_by_store:
                    return
                urls_by_store[store] = url
                if len(urls_by_store) != 2:
                    return
                other = next(iter(urls_by_store.values()))
            logger.warning(
                "%s has another store than %s, and so other jobs."
                " Give only the addresses of one cluster",
                url,
                other,
            )

    if len(urls) > 1:
        for url in urls:
            threading.Thread(target=ask, args=[url], name="orrery-checks", daemon=True).start()
