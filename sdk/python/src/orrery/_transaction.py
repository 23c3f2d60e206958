"""Submits a job with `orrery.submit`, through the application's own connection to PostgreSQL."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, overload

from . import _stand_in
from ._handler import Handler
from ._json import to_text
from ._options import SubmitOptions, job_request, payload_for

if TYPE_CHECKING:
    from typing_extensions import Unpack

P = TypeVar("P")


class Connection(Protocol):
    """A connection of psycopg 3 or psycopg2, or Django's `connection`."""

    def cursor(self) -> Any: ...


@overload
def submit_in(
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
    if (node := _stand_in.active) is not None:
        return node.client.submit(job, payload, idempotency_key=idempotency_key, **options).id
    with connection.cursor() as cursor:
        cursor.execute(_statement(schema), _values(job, payload, idempotency_key, options))
        return _id_in(cursor.fetchone())


@overload
async def submit_in_async(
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
    """As `submit_in`, for psycopg's `AsyncConnection`."""
    if (node := _stand_in.active) is not None:
        client = node.async_client
        return (await client.submit(job, payload, idempotency_key=idempotency_key, **options)).id
    async with connection.cursor() as cursor:
        await cursor.execute(_statement(schema), _values(job, payload, idempotency_key, options))
        return _id_in(await cursor.fetchone())


def _statement(schema: str) -> str:
    quoted = schema.replace('"', '""').replace("%", "%%")
    arguments = "%s::text, %s::text, idempotency_key => %s::text, options => %s::text::jsonb"
    return f'select "{quoted}".submit({arguments}) as id'


def _values(
    job: Handler[Any, Any] | str,
    payload: object,
    idempotency_key: str | None,
    options: Mapping[str, Any],
) -> tuple[str | None, ...]:
    request = job_request(job, options)
    name = request.pop("name")
    return (
        name,
        to_text(payload_for(job, payload), "the payload"),
        idempotency_key,
        to_text(request, "the options"),
    )


def _id_in(row: Any) -> str:
    """The connection decides whether rows are tuples or dictionaries."""
    return str(row["id"] if isinstance(row, Mapping) else row[0])
