"""The `ctx` that a handler gets: all that blocks or awaits on its behalf.

Begin with `Context.step` in `sync_context`. `async_context` has the same methods for `async def`,
where `delivery_queue` orders the results of parallel branches. `base` has what they share.
"""
