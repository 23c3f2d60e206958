"""A task outside of `tasks`, in a module that Django imports."""

import orrery


@orrery.task
def elsewhere() -> str:
    return "found"
