"""The application's own values that go with each job, such as a request's id or a tenant."""

import contextlib
from collections.abc import Iterator, Mapping
from contextvars import ContextVar

from .._errors import UnsendableError
from .._values.json_text import to_bytes

BYTES_MAX = 8_192
"""Of a job's metadata, and of its trace context."""

Metadata = Mapping[str, str | None]

current_metadata: ContextVar[Metadata | None] = ContextVar("orrery_metadata", default=None)
"""An attempt begins with that of its job."""


@contextlib.contextmanager
def job_metadata(**values: str | None) -> Iterator[None]:
    """Jobs that are submitted in this block get these values, as `ctx.metadata`.

    They are added to those of outer blocks and of the running job. `None` leaves one out.
    """
    token = current_metadata.set(_with_current(values))
    try:
        yield
    finally:
        current_metadata.reset(token)


def metadata_for(own: Metadata | None) -> dict[str, str] | None:
    """That of a job which is submitted now. An empty one keeps a child from inheriting."""
    if not (values := current_metadata.get() if own is None else _with_current(own)):
        return None
    texts = {name: value for name, value in values.items() if value is not None}
    if (size := len(to_bytes(texts, "the metadata"))) > BYTES_MAX:
        raise UnsendableError(f"the metadata has {size} bytes of JSON, but a job takes {BYTES_MAX}")
    return texts


def _with_current(values: object) -> Metadata:
    if not isinstance(values, Mapping):
        raise UnsendableError('metadata must be a dict of texts, such as {"tenant": "north"}')
    for name, value in values.items():
        if not isinstance(value, str | None):
            kind = type(value).__name__
            raise UnsendableError(f"the metadata {name!r} must be text, not {kind}: use str()")
    return {**(current_metadata.get() or {}), **values}
