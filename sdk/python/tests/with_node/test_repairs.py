"""The client's calls, and the options of children, that only a real node has."""

import uuid
from typing import Any

import pytest
from rig import Effects, Rig, log_of, result_of, until, until_waiting

import orrery


def test_a_retry_from_a_step_keeps_the_earlier_ones(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        for name in ("charge", "tax"):
            await ctx.step(name, effects.do, name)

    result_of(job := rig.start(run))
    job.retry(from_step="tax", from_turn=1, rerun_id="new rate")
    result_of(job)
    assert effects == ["charge", "tax", "tax"]


def test_a_rerun_can_keep_other_items_and_submit_what_has_changed(
    rig: Rig, effects: Effects
) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> str:
        for key in "ab":
            await ctx.step("tax", effects.do, key, key=key)
        return await ctx.submit("echo", len(effects))

    submitted = result_of(job := rig.start(run))
    job.retry(from_step="tax [key a]", only_items=True)
    assert result_of(job) != submitted
    assert effects == ["a", "b", "a"]


def test_only_failed_needs_a_fan_out(rig: Rig, effects: Effects) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> None:
        await ctx.step("tax", effects.do, "tax")

    result_of(job := rig.start(run))
    with pytest.raises(orrery.RefusedError, match="is not a fan-out"):
        job.retry(from_step="tax", only_failed=True)


def test_a_purge_can_include_descendants(rig: Rig) -> None:
    async def run(ctx: orrery.AsyncContext, _: None) -> str:
        return await ctx.submit("act", "wait")

    child = rig.client.job(result_of(job := rig.start(run)))
    until_waiting(child, "go")
    with pytest.raises(orrery.RefusedError, match=f"409 job {job.id} stays: .+"):
        job.purge(descendants=True)
    child.cancel()
    job.purge(descendants=True)
    for call in (child.get, job.get, lambda: job.purge(descendants=True)):
        with pytest.raises(orrery.RefusedError, match="404"):
            call()


def test_a_child_inherits_the_key_unless_it_asks_for_none(rig: Rig) -> None:
    queue = uuid.uuid4().hex
    rig.client.request("PUT", f"/queue/{queue}", {"perKey": {"inherit": True}})

    async def run(ctx: orrery.AsyncContext, _: None) -> list[str]:
        await ctx.call("echo", 1, concurrency_key=None)
        await ctx.call("echo", 2, concurrency_key=orrery.NO_KEY)
        return [await ctx.submit("echo", concurrency_key=orrery.NO_KEY)]

    job = rig.start(run, queue=queue, concurrency_key="acme")
    submitted = result_of(job)
    entries: list[Any] = job.timeline()["entries"]
    children = [rig.client.job(one) for one in [*(one["childId"] for one in entries), *submitted]]
    assert [one.wait(60).raw["concurrencyKey"] for one in children] == ["acme", None, None]


def test_a_signal_that_no_wait_takes_is_logged(
    shared_rig: Rig, caplog: pytest.LogCaptureFixture
) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        ctx.first(*(ctx.start_wait_for("ok", key=key) for key in "ab"))

    until_waiting(job := shared_rig.start_def(run), "ok [key b]")
    job.signal("ok")
    assert "no wait takes" in caplog.text
    job.signal("ok", key="a")
    result_of(job)


def test_a_cancelled_job_keeps_its_time_in_a_retry(rig: Rig) -> None:
    job = rig.client.submit("echo", 1, delay="1h")
    job.cancel()
    assert job.retry().state == "scheduled"


def test_an_amended_payload_is_not_logged(rig: Rig) -> None:
    result_of(job := rig.client.submit("echo", {"password": "hunter2"}))
    rig.client.request("POST", f"/job/{job.id}/amend", {"payload": {}})
    assert (job.get().payload, log_of(job)) == ({}, "")


def test_a_parent_whose_result_is_left_out_says_so(rig: Rig) -> None:
    @orrery.handler(queue="parents")
    def of_size(_: orrery.Context, size: int) -> str:
        return "x" * size

    @orrery.handler(queue="parents")
    def list_omitted(ctx: orrery.Context, _: None) -> list[str]:
        return [key for key, parent in ctx.parents.items() if parent.omitted]

    sizes = {"large": 1_200_000, "larger": 1_300_000}
    jobs: list[Any] = [
        {"key": key, "job": {"name": of_size, "payload": size}} for key, size in sizes.items()
    ]
    jobs.append({"key": "last", "job": {"name": list_omitted}, "dependsOn": list(sizes)})
    with orrery.Worker([of_size, list_omitted]):
        flow_id = rig.client.submit_flow({"jobs": jobs})["id"]
        until(lambda: rig.client.request("GET", f"/flow/{flow_id}")["endedAt"])
    assert result_of(rig.client.job(f"{flow_id}/last")) == ["larger"]
