"""Submits two jobs through each kind of connection, and prints their ids on a line.

The first is rolled back and the second committed. It also checks what `submit_in` refuses.
"""

import asyncio
import contextlib
import sqlite3
import sys
from collections.abc import Iterator
from datetime import timedelta

import asyncpg
import psycopg
import sqlalchemy
from psycopg.rows import dict_row, scalar_row
from sqlalchemy.ext.asyncio import async_scoped_session, async_sessionmaker, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Session, scoped_session, sessionmaker

import orrery

URL = sys.argv[1]
JOB = ("payload", {"order": 4711})
OPTIONS = {"queue": "mail", "delay": timedelta(milliseconds=1)}


@contextlib.contextmanager
def refused(reason: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        assert reason in str(error) and "4711" not in str(error), error
    else:
        raise AssertionError(f"it wasn't refused with: {reason}")


def url_for(driver: str) -> sqlalchemy.URL:
    return sqlalchemy.make_url(URL).set(drivername=f"postgresql+{driver}")


def submit_twice(connection) -> None:
    with refused('no function submit in the schema "100%:x"'):
        orrery.submit_in(connection, *JOB, schema="100%:x")
    connection.rollback()
    with refused("priority must"):
        orrery.submit_in(connection, *JOB, priority=10)
    connection.rollback()
    with refused("call submit_in"):
        asyncio.run(orrery.submit_in_async(connection, *JOB))
    rolled_back = orrery.submit_in(connection, *JOB, **OPTIONS)
    connection.rollback()
    print(rolled_back, orrery.submit_in(connection, *JOB, **OPTIONS))
    connection.commit()
    connection.close()


async def submit_twice_async(connection, rollback, commit) -> None:
    with refused("await submit_in_async"):
        orrery.submit_in(connection, *JOB)
    with refused('no function submit in the schema "public"'):
        await orrery.submit_in_async(connection, *JOB, schema="public")
    await rollback()
    rolled_back = await orrery.submit_in_async(connection, *JOB, **OPTIONS)
    await rollback()
    key = type(connection).__module__
    print(
        rolled_back, await orrery.submit_in_async(connection, *JOB, **OPTIONS, idempotency_key=key)
    )
    await commit()


async def with_asyncio() -> None:
    engine = create_async_engine(url_for("asyncpg"))
    sessions = async_sessionmaker(engine)
    for connection in (
        await psycopg.AsyncConnection.connect(URL, row_factory=dict_row),
        await engine.connect(),
        sessions(),
        async_scoped_session(sessions, asyncio.current_task),
    ):
        await submit_twice_async(connection, connection.rollback, connection.commit)
        await connection.close()
    await engine.dispose()
    async with asyncpg.create_pool(URL, min_size=1) as pool, pool.acquire() as connection:
        await connection.execute("begin")
        await submit_twice_async(
            connection,
            lambda: connection.execute("rollback; begin"),
            lambda: connection.execute("commit"),
        )
        for source in (engine, sessions, pool):
            with refused("the connection or session of your transaction"):
                await orrery.submit_in_async(source, *JOB)


engine = sqlalchemy.create_engine(url_for("psycopg"))
sessions = sessionmaker(engine)
scalars = psycopg.connect(URL, row_factory=scalar_row)
for connection in (scalars, engine.connect(), sessions(), scoped_session(sessions)):
    submit_twice(connection)
asyncio.run(with_asyncio())


class Base(DeclarativeBase):
    pass


class RoutingSession(Session):
    def get_bind(self, mapper=None, **_):
        return engine if self._flushing else reader


reader = engine.execution_options(postgresql_readonly=True)
for session in (Session(binds={Base: engine}), RoutingSession()):
    with refused("pass the connection that writes"):
        orrery.submit_in(session, *JOB)
    session.rollback()
    ids = []
    for end in (session.rollback, session.commit):
        writer = session.connection(bind_arguments={"bind": engine})
        ids.append(orrery.submit_in(writer, *JOB, **OPTIONS))
        end()
    print(*ids)

for wrong, reason in [
    (engine, "not the Engine that it came from"),
    (sessions, "not the sessionmaker that it came from"),
    (sessions().begin(), "but got a value of type SessionTransaction"),
    (URL, "but got a value of type str"),
    (sqlite3.connect(":memory:"), "this connection is to sqlite3"),
    (sessionmaker(sqlalchemy.create_engine("sqlite://"))(), "this connection is to sqlite"),
]:
    with refused(reason):
        orrery.submit_in(wrong, *JOB)
