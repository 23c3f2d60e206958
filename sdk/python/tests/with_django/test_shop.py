"""The example, with its database as Orrery's store."""

import socket
import subprocess
import sys
from decimal import Decimal
from pathlib import Path

import orders
import pytest
from django.db import connection, transaction
from django.test import Client
from orders.models import Order
from orders.tasks import restock, send_confirmation, write_invoice

import orrery

from .waiting import HANGS_AFTER, eventually


def test_only_a_committed_request_leaves_jobs(logs: dict[str, Path]) -> None:
    form = {"email": "ann@example.com", "product": "globe"}
    assert Client().post("/orders", {**form, "quantity": 99}).status_code == 409
    order = Client().post("/orders", {**form, "quantity": 2}).json()["order"]
    client = orrery.default_client()
    for task in (write_invoice, send_confirmation):
        (listed,) = eventually(lambda: list(client.jobs(name=task.name)))  # noqa: B023
        job = client.job(listed.id).wait(HANGS_AFTER)
        assert (job.state, job.payload["order_id"]) == ("completed", order)
        assert client.job(listed.id).logs() == []
    assert Order.objects.get().invoiced == Decimal("39.80")
    assert "We are packing 2 of globe." in logs["threads"].read_text()


def test_a_savepoint_takes_its_jobs_back() -> None:
    client = orrery.default_client()

    def submit(label: str) -> None:
        restock.options(id=f"{label}-in", delay="1h").delay_in(connection)
        restock.options(id=f"{label}-after", delay="1h").delay_on_commit()

    with transaction.atomic():
        with transaction.atomic():
            submit("undone")
            transaction.set_rollback(True)
        submit("kept")
        with pytest.raises(orrery.RefusedError, match="404"):
            client.job("kept-after").get()
    for way in ("in", "after"):
        assert client.job(f"kept-{way}").get().state == "scheduled"
        with pytest.raises(orrery.RefusedError, match="404"):
            client.job(f"undone-{way}").get()


def test_a_wrong_call_raises_before_the_commit() -> None:
    with transaction.atomic(), pytest.raises((TypeError, ValueError)):
        send_confirmation.delay_on_commit(object())  # type: ignore[arg-type]


def test_the_schedule_has_the_zone_of_the_project() -> None:
    client = orrery.default_client()
    (schedule,) = eventually(lambda: client.request("GET", "/schedules")["schedules"])
    assert (schedule["id"], schedule["timezone"]) == ("orders.tasks.restock", "Europe/Berlin")


def test_its_own_tests_pass_without_a_node(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("DJANGO_SETTINGS_MODULE")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setenv("ORRERY_URL", f"http://127.0.0.1:{closed.getsockname()[1]}")
        ended = subprocess.run(
            [sys.executable, "-W", "error", "manage.py", "test"],
            cwd=Path(orders.__file__).parent.parent,
            capture_output=True,
            text=True,
            timeout=HANGS_AFTER,
        )
    assert "Ran 4 tests" in ended.stderr
    assert ended.returncode == 0, ended.stderr
