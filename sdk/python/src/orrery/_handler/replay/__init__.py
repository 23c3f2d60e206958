"""Decides whether a step or wait gets its stored result, runs, or stops the attempt.

Begin with `steps`, and go on to `waits` and `guard`. `rules` has what a handler may not do, and
`step_errors` decides which failed steps a retry runs again. Nothing here blocks, so `def` and
`async def` handlers share it. These parts know their attempt only through `attempt_state`.
"""
