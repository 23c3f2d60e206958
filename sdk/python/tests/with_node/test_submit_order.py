"""The order of `ctx.submit`, inside and outside of steps."""

from rig import Effects, Rig, result_of, until

import orrery


def test_a_replay_keeps_the_order_of_submissions(shared_rig: Rig, effects: Effects) -> None:
    def run(ctx: orrery.Context, _: None) -> None:
        def submit(number: int) -> str:
            return ctx.submit("record", number, collect={"wait": "1h", "size": 5})

        def outer() -> None:
            submit(4)
            ctx.step("inner", submit, 5)
            effects.do("outer", fails=1)

        submit(1)
        ctx.step("second", submit, 2)
        ctx.sleep("1ms")
        submit(3)
        ctx.step("outer", outer)

    result_of(shared_rig.start_def(run))
    until(lambda: len(effects) == 3)
    assert effects[-1] == ["recorded", [1, 2, 3, 4, 5]]
