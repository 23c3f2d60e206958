"""Submits a job with `orrery.submit`, through the application's own connection to PostgreSQL."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol, Unpack, overload

from .._handler.definition import Handler
from .._protocol import stand_in
from .._protocol.options import SubmitOptions, job_request, payload_for
from .._values.json_text import to_text
from . import databases
from .async_client import AsyncClient
from .sync_client import Client


class _WithCursor(Protocol):
    def cursor(self) -> Any: ...


class _WithExecute(Protocol):
    def execute(self, *args: Any, **kwargs: Any) -> Any: ...


Connection = _WithCursor | _WithExecute
"""A connection of psycopg, asyncpg or Django, or a connection or session of SQLAlchemy."""


@overload
def submit_in[P](
    connection: Connection,
    job: Handler[P, Any],
    payload: P,
    *,
    idempotency_key: str | None = None,
    schema: str = "orrery",
    **options: Unpack[SubmitOptions],
) -> str: ...
@overload
def submit_in(
    connection: Connection,
    job: str,
    payload: object = None,
    *,
    idempotency_key: str | None = None,
    schema: str = "orrery",
    **options: Unpack[SubmitOptions],
) -> str: ...
def submit_in(
    connection: Connection,
    job: Handler[Any, Any] | str,
    payload: object = None,
    *,
    idempotency_key: str | None = None,
    schema: str = "orrery",
    **options: Unpack[SubmitOptions],
) -> str:
    """Submits a job in the connection's transaction, and returns its id.

    The job exists if and only if the transaction commits. `schema` is that of Orrery's store.
    """
    if (node := stand_in.active) is not None:
        client: Client = node.client
        return client.submit(job, payload, idempotency_key=idempotency_key, **options).id
    return databases.submit(connection, schema, _values(job, payload, idempotency_key, options))


@overload
async def submit_in_async[P](
    connection: Connection,
    job: Handler[P, Any],
    payload: P,
    *,
    idempotency_key: str | None = None,
    schema: str = "orrery",
    **options: Unpack[SubmitOptions],
) -> str: ...
@overload
async def submit_in_async(
    connection: Connection,
    job: str,
    payload: object = None,
    *,
    idempotency_key: str | None = None,
    schema: str = "orrery",
    **options: Unpack[SubmitOptions],
) -> str: ...
async def submit_in_async(
    connection: Connection,
    job: Handler[Any, Any] | str,
    payload: object = None,
    *,
    idempotency_key: str | None = None,
    schema: str = "orrery",
    **options: Unpack[SubmitOptions],
) -> str:
    """As `submit_in`, for asyncpg and the asynchronous connections of psycopg and SQLAlchemy."""
    if (node := stand_in.active) is not None:
        client: AsyncClient = node.async_client
        return (await client.submit(job, payload, idempotency_key=idempotency_key, **options)).id
    values = _values(job, payload, idempotency_key, options)
    return await databases.submit_async(connection, schema, values)


def _values(
    job: Handler[Any, Any] | str,
    payload: object,
    idempotency_key: str | None,
    options: Mapping[str, Any],
) -> databases.Values:
    request = job_request(job, options)
    name = request.pop("name")
    trace = request.pop("traceContext", None)
    return (
        name,
        to_text(payload_for(job, payload, collect=request.get("collect")), "the payload"),
        idempotency_key,
        to_text(request, "the options"),
        to_text(trace, "the trace context") if trace else "",
    )
