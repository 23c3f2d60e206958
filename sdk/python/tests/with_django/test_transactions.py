"""A wait inside a transaction of PostgreSQL, where a `select` can write."""

import pytest
from django.db import connection, transaction

import orrery
from orrery.testing import TestNode


@orrery.handler
def query_and_wait(ctx: orrery.Context, sql: str) -> None:
    def query() -> None:
        with connection.cursor() as cursor:
            cursor.execute(sql)

    with transaction.atomic():
        ctx.step("query", query)
        ctx.sleep("1h")


def test_it_is_refused_only_after_a_write() -> None:
    with TestNode(eager=True) as node:
        job = node.client.submit(query_and_wait, "select count(*) from pg_class")
        assert job.get().state == "completed"
        with pytest.raises(orrery.WaitRefusedError, match='rolls back "query"'):
            node.client.submit(query_and_wait, "select * from lo_create(0)")
