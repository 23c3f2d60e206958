"""How HTTPS connections are checked, as values that can be passed to the heartbeat process."""

import ssl
from typing import Any, TypedDict

from .._errors import UnsendableError


class TlsSettings(TypedDict, total=False):
    ca_file: str | None
    cert_file: str | None
    key_file: str | None
    copied: dict[str, Any]
    """What can be read from the user's `ssl.SSLContext`."""


_COPIED = (
    # The order matters: a context that checks host names refuses `CERT_NONE`.
    "check_hostname",
    "verify_mode",
    "verify_flags",
    "minimum_version",
    "maximum_version",
    "options",
)


def client_tls(ca_file: str | None, context: ssl.SSLContext | None) -> TlsSettings | ssl.SSLContext:
    _check_either(ca_file, context)
    return context or TlsSettings(ca_file=ca_file)


def worker_tls(files: TlsSettings, context: ssl.SSLContext | None) -> TlsSettings:
    """All requests of a worker use the copy, so it can't take jobs whose heartbeats would fail."""
    _check_either(files.get("ca_file"), context)
    if context is None:
        return files
    try:
        authorities = context.get_ca_certs(binary_form=True)
    except NotImplementedError:
        authorities = []
    if not authorities and context.verify_mode != ssl.CERT_NONE:
        raise UnsendableError(
            "a worker copies its ssl_context for its heartbeat process, but this one lists no "
            "certificate authorities: pass ca_file instead"
        )
    copied = {
        "authorities": "".join(map(ssl.DER_cert_to_PEM_cert, authorities)),
        "ciphers": ":".join(cipher["name"] for cipher in context.get_ciphers()),
        **{name: getattr(context, name) for name in _COPIED},
    }
    return {**files, "copied": copied}


def context_of(settings: TlsSettings) -> ssl.SSLContext:
    if copied := settings.get("copied"):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        for name in _COPIED:
            setattr(context, name, copied[name])
        context.set_ciphers(copied["ciphers"])
        if copied["authorities"]:
            context.load_verify_locations(cadata=copied["authorities"])
    else:
        context = ssl.create_default_context(cafile=settings.get("ca_file"))
        # With this flag, it would refuse the authorities that `openssl req -x509` makes.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if cert_file := settings.get("cert_file"):
        context.load_cert_chain(cert_file, settings.get("key_file"))
    return context


def _check_either(ca_file: str | None, context: ssl.SSLContext | None) -> None:
    if ca_file is not None and context is not None:
        raise UnsendableError("pass either ca_file or ssl_context: load the file into the context")
