"""A revocation holds for workers that start later, and for tasks that are sent later."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from broker_site import PATIENCE, Site, client, ended_job, jobs_of, outcome, until
from celery import uuid
from celery.utils.collections import LimitedSet
from celery.worker import state

import orrery
from orrery.celery import _revocations
from orrery.celery._nodes import NodeAwayError

MONTH = 30 * 86_400


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path) as site:
        yield site


def stamped(site: Site, stamp: str, **options: Any) -> Any:
    signature = site.app.tasks["mark"].si(stamp)
    signature.stamp(order=stamp)
    return signature.apply_async(**options)


def records(site: Site) -> list[orrery.Job]:
    return list(client.jobs(queue=f"{site.prefix}celery.revocations"))


def load(site: Site, monkeypatch: pytest.MonkeyPatch) -> set[str]:
    """What a starting worker knows."""
    monkeypatch.setattr(state, "revoked", LimitedSet(maxlen=state.REVOKES_MAX))
    with site.app.connection() as connection:
        _revocations.load_revocations(connection.transport.nodes, "celery.pidbox")
    return set(state.revoked)


@pytest.mark.parametrize("terminate", [False, True])
def test_a_later_worker_runs_no_revoked_task(site: Site, terminate: bool) -> None:
    app, task_id = site.app, uuid()
    results = [stamped(site, "before")]
    app.control.revoke(task_id, terminate=terminate)
    app.control.revoke_by_stamped_headers({"order": ["before", "after"]}, terminate=terminate)
    results += [stamped(site, "after", countdown=1), site.send("mark", "id", task_id=task_id)]
    other = stamped(site, "other")
    site.worker("-P solo")
    assert [outcome(one)[0] for one in (*results, other)] == [*["REVOKED"] * 3, "SUCCESS"]
    assert site.noted("mark") == [["other"]]


def test_the_commands_of_the_shell_are_kept_too(site: Site) -> None:
    task_id = uuid()
    site.app.control.broadcast("terminate", {"signal": "TERM", "task_id": [task_id]})
    site.app.control.broadcast("revoke_by_stamped_headers", {"headers": ["order=7"]})
    results = [site.send("mark", "id", task_id=task_id), stamped(site, "7")]
    site.worker("-P solo")
    assert [outcome(one)[0] for one in results] == ["REVOKED"] * 2


def test_the_retry_of_a_revoked_task_is_dropped_after_a_deploy(site: Site) -> None:
    worker = site.worker("--include held_tasks -c 1")
    result = site.send("retries_after", "gate", 1)
    until(lambda: site.noted("began"))
    result.revoke()
    site.app.control.cancel_consumer("celery", reply=True, limit=1, timeout=PATIENCE)
    site.open("gate")
    worker.terminate()
    worker.wait(PATIENCE)
    site.worker("--include held_tasks -P solo")
    assert (ended_job(result).result["state"], len(jobs_of(result))) == ("REVOKED", 2)
    assert len(site.noted("began")) == 1


def test_a_long_countdown_does_not_outlast_its_revocation(site: Site) -> None:
    task_id = uuid()
    site.app.control.revoke(task_id)
    revoked = site.send("mark", "revoked", task_id=task_id, countdown=MONTH)
    other = site.send("mark", "other", countdown=MONTH)
    (record,) = records(site)
    client.job(record.id).wait(PATIENCE)
    assert client.request("POST", "/jobs/purge", {"ids": [record.id]})["done"] == 1
    site.worker("-P solo")
    assert (outcome(revoked)[0], jobs_of(other)[0].state) == ("REVOKED", "scheduled")


def test_a_long_countdown_does_not_outlast_the_revocation_of_its_stamp(
    site: Site, tmp_path: Path
) -> None:
    with Site(tmp_path) as neighbour:
        kept = [stamped(site, "other", countdown=MONTH), stamped(neighbour, "a", countdown=MONTH)]
        revoked = [stamped(site, "a", countdown=MONTH)]
        site.app.control.revoke_by_stamped_headers({"order": [*range(30), "a", "b"]})
        revoked.append(stamped(site, "b", countdown=MONTH))
        kept += [stamped(neighbour, "b", countdown=MONTH), stamped(site, "7", countdown=MONTH)]
    ids = [client.job(record.id).wait(PATIENCE).id for record in records(site)]
    assert client.request("POST", "/jobs/purge", {"ids": ids})["done"] == 2
    site.worker("-P solo")
    assert [outcome(one)[0] for one in revoked] == ["REVOKED"] * 2
    assert [jobs_of(one)[0].state for one in kept] == ["scheduled"] * 4


@pytest.mark.parametrize("is_refused", [False, True], ids=["while it is sent", "not stored"])
def test_a_waiting_task_is_marked_in_any_case(
    site: Site, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture, is_refused: bool
) -> None:
    task_id, submit = uuid(), orrery.Client.submit

    def disturbed(self: Any, name: str, *args: Any, **options: Any) -> Any:
        if name == "noop" and is_refused:
            raise orrery.RefusedError(403, {"detail": "the queue is outside the key's namespaces"})
        if name != "noop" and not is_refused:
            site.app.control.revoke(task_id)
        return submit(self, name, *args, **options)

    monkeypatch.setattr(orrery.Client, "submit", disturbed)
    result = site.send("mark", "revoked", task_id=task_id, countdown=MONTH)
    if is_refused:
        result.revoke()
    assert _revocations.REVOKED_TAG in jobs_of(result)[0].raw["tags"]
    assert ("won't know of this revocation" in caplog.text) == is_refused


def test_a_full_quota_does_not_keep_a_waiting_task_from_being_revoked(site: Site) -> None:
    result = site.send("mark", "revoked", countdown=MONTH)
    full = orrery.RefusedError(429, {"detail": "the storage quota is full"})
    nodes = site.enter_context(site.app.connection()).transport.nodes
    with (
        mock.patch.object(orrery.Client, "submit", side_effect=full),
        pytest.raises(NodeAwayError, match="quota"),
    ):
        _revocations.store_revocation(nodes, "celery.pidbox", {"task_id": result.id}, [])
    assert _revocations.REVOKED_TAG in jobs_of(result)[0].raw["tags"]


def test_a_failed_search_for_revocations_fails_no_call(
    site: Site, caplog: pytest.LogCaptureFixture
) -> None:
    with mock.patch.object(_revocations, "_records", side_effect=NodeAwayError("429")):
        result = site.send("add", 1, countdown=MONTH)
    assert [job.state for job in jobs_of(result)] == ["scheduled"]
    assert f"{result.id} may outlast an earlier revocation" in caplog.text


def test_a_revocation_is_kept_for_as_long_as_the_workers_say(site: Site) -> None:
    site.app.control.revoke(uuid())
    site.worker("-P solo", CELERY_WORKER_REVOKE_EXPIRES="86400")
    site.app.control.revoke(uuid())
    assert [job.raw["retention"]["completed"] for job in records(site)] == [86_400_000, 10_800_000]


def test_a_worker_reads_only_what_celery_would_keep(
    site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ids = [uuid() for _ in range(45)]
    site.app.control.revoke(ids)
    with Site(tmp_path) as other:
        other.app.control.revoke(uuid())
    assert (load(site, monkeypatch), len(records(site))) == (set(ids), 3)
    monkeypatch.setattr(state, "REVOKES_MAX", 5)
    assert load(site, monkeypatch) == set(ids[-5:])
    monkeypatch.setattr(_revocations, "_KEPT_SECONDS", 0)
    assert load(site, monkeypatch) == set()


def test_a_key_that_may_not_read_still_sends_and_works(
    site: Site, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    site.send("add", 1)
    request = orrery.Client.request
    refuse = mock.Mock(side_effect=orrery.RefusedError(403, {"detail": "needs the scope read"}))
    monkeypatch.setattr(_revocations, "_may_not_read", set())
    monkeypatch.setattr(
        orrery.Client, "request", lambda *args: (refuse if "/jobs?" in args[2] else request)(*args)
    )
    results = [site.send("add", 1, countdown=MONTH) for _ in range(2)]
    assert refuse.call_count == 1
    assert load(site, monkeypatch) == set()
    assert "may run tasks that were revoked" in caplog.text
    monkeypatch.undo()
    assert [jobs_of(one)[0].state for one in results] == ["scheduled"] * 2
