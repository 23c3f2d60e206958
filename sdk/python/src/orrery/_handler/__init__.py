"""Handlers, and one attempt of a job from its handler's call to its last report.

Begin with `invoke`, which calls a `definition.Handler` for an `attempt.Attempt`. Nothing here sends
a request: reports go to an `AttemptHost`, which is a worker, a trial replay or a test node.

A job that waits or is retried keeps no stack. Its handler is called from the top again, with the
stored steps and waits in `Attempt.data`. That is a replay, and it goes like this:

1. `ctx.step` in `context` calls `Steps.use` in `replay.steps`. A step is identified by its name,
   which includes its key, and by its turn, which counts the uses of that name. `replay.rules`
   refuses a use that could get another's result, such as a step's second use without a key.
2. `step_history.StepHistory` looks the step up. If it has ended, its function doesn't run: the
   handler gets the stored result, or a copy of the stored error. `replay.waits` does the same for
   sleeps, signals and children. An `async def` handler gets results in their stored order, from
   `context.delivery_queue`, so that the same branch wins each race.
3. Each use tells the `ReplayGuard` in `replay.guard` that this entry of the history was reached.
4. Running a step, reporting a wait, returning and raising are new work. The guard blocks that
   while a required entry is unreached. Items with keys may come in any order, and a checkpoint may
   skip them. `ReplayGuard._blocker` has the exact rule.
5. Another branch may still reach the entry. So blocked work waits as long as `replay.patience`
   allows. Then `Attempt.mismatch` ends the attempt with a `ReplayMismatchError`, as it does for a
   broken rule. The handler can't catch that, and the node holds the job.
6. Past the guard, a step runs, and `Steps.store` has its result stored before the handler gets it.
   The chunks that it has emitted, in `replay.stream`, are stored before that.
   When only waits are left, `Waits.advance` suspends the job: the handler is unwound by `Suspended`
   or by the cancellation of its task, and the next attempt replays it.
7. If the handler raises, `replay.step_errors` decides which failed steps a retry runs again. An
   error that the handler has dealt with stays, so that the retry takes the same branch. The
   attempt ends when the steps in `replay.running_steps` are stored.
"""
