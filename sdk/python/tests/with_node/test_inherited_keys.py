"""The tasks that a tenant's job submits inherit its key, as the node's queues say."""

import pytest

import orrery


@pytest.mark.test_node(runs=False)
def test_a_job_may_wait_for_the_tasks_that_inherit_its_ordered_key() -> None:
    @orrery.task(name="heir", queue="heirs")
    def heir() -> str | None:
        ctx = orrery.current_context()
        assert ctx is not None
        return ctx.concurrency_key

    @orrery.task(name="testator", queue="heirs")
    def testator() -> list[object]:
        return [
            heir.delay().result(timeout=60),
            (heir.si() | heir.si()).delay().get(timeout=60),
            heir.options(queue="no-heirs").delay().result(timeout=60),
        ]

    with orrery.Worker([heir, testator], concurrency=4), orrery.Client() as client:
        client.request("PUT", "/queue/heirs", {"perKey": {"ordered": True}})
        client.request("PUT", "/queue/no-heirs", {"perKey": {"inherit": False}})
        job = testator.options(concurrency_key="acme").delay()
        assert job.result(timeout=120) == ["acme", "acme", None]
