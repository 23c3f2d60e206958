"""The node's store is the Redis at `STORE_URL`."""

import os
from pathlib import Path

import pytest
import redis
from broker_site import PATIENCE, Site, until
from kombu.exceptions import OperationalError


def test_commands_fail_at_once_while_the_store_is_full(tmp_path: Path) -> None:
    with Site(tmp_path) as site, redis.Redis.from_url(os.environ["STORE_URL"]) as store:
        site.worker("-P solo")
        control = site.app.control
        until(lambda: control.ping(limit=1))
        result = site.send("add", 1, countdown=3_000)
        store.config_set("maxmemory", 1)
        for call in (control.ping, result.revoke, control.shutdown):
            with pytest.raises(OperationalError, match="the store has no space left"):
                call()
        store.config_set("maxmemory", 0)
        assert control.ping(limit=1, timeout=PATIENCE) == [{"w0@test": {"ok": "pong"}}]
