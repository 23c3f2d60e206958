"""Calls `orrery.submit` through each kind of connection. No driver is imported for that."""

import contextlib
import inspect
import sys
from collections.abc import Iterator, Mapping
from typing import Any

from .._errors import UnsendableError

Values = tuple[str | None, ...]

_OTHER_DATABASES = frozenset(
    {"sqlite3", "aiosqlite", "MySQLdb", "pymysql", "mysql", "aiomysql", "asyncmy", "mariadb"}
    | {"oracledb", "pymssql", "duckdb"}
)
_NO_SUCH_SCHEMA_OR_FUNCTION = ("3F000", "42883")
_READ_ONLY = "25006"
_PASS_THE_WRITER = (
    'pass the connection that writes, as in session.connection(bind_arguments={"bind": engine})'
)
_TAKES = {
    "submit_in": "a connection of psycopg or Django, or a Connection or Session of SQLAlchemy",
    "submit_in_async": "a connection of psycopg or asyncpg, or an AsyncConnection or AsyncSession"
    " of SQLAlchemy",
}


def submit(connection: Any, schema: str, values: Values) -> str:
    driver = _driver(connection, "submit_in")
    with _explained(schema):
        if driver == "sqlalchemy":
            return str(connection.scalar(_clause(schema, values)))
        with connection.cursor() as cursor:
            _ask_for_tuples(cursor)
            cursor.execute(_statement(schema.replace("%", "%%"), ["%s"] * 5), values)
            return _id_in(cursor.fetchone())


async def submit_async(connection: Any, schema: str, values: Values) -> str:
    driver = _driver(connection, "submit_in_async")
    with _explained(schema):
        if driver == "sqlalchemy":
            return str(await connection.scalar(_clause(schema, values)))
        if driver == "asyncpg":
            statement = _statement(schema, ["$1", "$2", "$3", "$4", "$5"])
            return str(await connection.fetchval(statement, *values))
        async with connection.cursor() as cursor:
            _ask_for_tuples(cursor)
            await cursor.execute(_statement(schema.replace("%", "%%"), ["%s"] * 5), values)
            return _id_in(await cursor.fetchone())


def _driver(connection: Any, call: str) -> str:
    """Messages name only the class, because a connection's text may have a password."""
    kind = connection.__class__
    packages = {base.__module__.partition(".")[0] for base in kind.__mro__}
    is_pool = any(hasattr(kind, name) for name in ("raw_connection", "getconn", "acquire"))
    if is_pool or "sessionmaker" in kind.__name__:
        raise TypeError(
            f"{call} needs the connection or session of your transaction, not the {kind.__name__}"
            " that it came from: the job would be committed on its own"
        )
    if "sqlalchemy" in packages and hasattr(connection, "scalar"):
        bind = _bind_of(connection, call) if hasattr(connection, "get_bind") else connection
        driver, database, method = "sqlalchemy", bind.dialect.name, connection.scalar
    elif hasattr(kind, "fetchval"):
        driver, database, method = "asyncpg", "postgresql", connection.fetchval
    elif callable(getattr(connection, "cursor", None)):
        other = min(packages & _OTHER_DATABASES, default="postgresql")
        database = getattr(connection, "vendor", other)
        driver, method = "cursor", getattr(connection, "commit", None)
    else:
        raise TypeError(f"{call} takes {_TAKES[call]}, but got a value of type {kind.__name__}")
    if isinstance(database, str) and database != "postgresql":
        raise UnsendableError(
            f"{call} needs the PostgreSQL database of Orrery's store, but this connection is to"
            f" {database}: submit after the commit instead"
        )
    is_async = driver == "asyncpg" or inspect.iscoroutinefunction(method)
    if method is not None and is_async != call.endswith("async"):
        remedy = "await submit_in_async" if is_async else "call submit_in"
        raise TypeError(f"{call} takes {_TAKES[call]}: with this {kind.__name__}, {remedy}")
    return driver


def _bind_of(session: Any, call: str) -> Any:
    try:
        return session.get_bind()
    except Exception as error:
        raise TypeError(
            f"{call} can't tell which database of this session to use: {_PASS_THE_WRITER}"
        ) from error


def _statement(schema: str, marks: list[str]) -> str:
    name, payload, key, options, trace = (f"cast({mark} as text)" for mark in marks)
    arguments = f"{name}, {payload}, idempotency_key => {key}, options => cast({options} as jsonb)"
    quoted = schema.replace('"', '""')
    setting = f"set_config('orrery.trace_context', {trace}, true)"
    return f'select "{quoted}".submit({arguments}) as id from {setting}'


def _clause(schema: str, values: Values) -> Any:
    """It goes through SQLAlchemy, which begins its transaction only with the first statement."""
    names = ("name", "payload", "key", "options", "trace")
    statement = _statement(schema.replace(":", "\\:"), [f":{name}" for name in names])
    clause = sys.modules["sqlalchemy"].text(statement)
    return clause.bindparams(**dict(zip(names, values, strict=True)))


def _ask_for_tuples(cursor: Any) -> None:
    """In psycopg 3, the connection's rows can be anything."""
    if hasattr(cursor, "pgresult"):
        cursor.row_factory = lambda _: tuple


def _id_in(row: Any) -> str:
    """In other drivers, the connection decides whether rows are tuples or dictionaries."""
    return str(row["id"] if isinstance(row, Mapping) else row[0])


@contextlib.contextmanager
def _explained(schema: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        if hasattr(error, "hide_parameters"):
            error.hide_parameters = True  # SQLAlchemy's message would show the payload.
        errors = (error, error.__cause__)
        codes = [getattr(one, name, None) for one in errors for name in ("sqlstate", "pgcode")]
        if any(code in _NO_SUCH_SCHEMA_OR_FUNCTION for code in codes):
            raise UnsendableError(
                f'this database has no function submit in the schema "{schema}": start a node with'
                " it as the store, run orrery prepare-store, or pass the store's schema"
            ) from error
        if _READ_ONLY in codes and hasattr(error, "add_detail"):
            error.add_detail(f"a job is submitted with a SELECT that writes: {_PASS_THE_WRITER}")
        raise
