"""Mends what a forked child would silently get wrong: queued logging, and NumPy's random seed."""

import logging
import sys
import threading
from collections.abc import Callable
from logging.handlers import QueueHandler, QueueListener

logger = logging.getLogger("orrery")


def repairs_after_fork(has_start_hook: bool) -> Callable[[], None]:
    """Call it in the worker, and its result in each child."""
    listeners = {id(listener.queue): listener for listener in _running_listeners()}
    pairs = [(handler, listeners.get(id(handler.queue))) for handler in _queue_handlers()]
    if not has_start_hook and any(listener is None for _, listener in pairs):
        logger.warning(
            "A QueueHandler has no QueueListener in this process, so what child processes log may"
            " be lost: set up their logging in on_process_start, or use --start-method spawn"
        )

    def repair() -> None:
        for handler, listener in pairs:
            if listener is not None:
                # Its thread is gone. A new one would lose the last lines of a child that is killed.
                handler.enqueue = listener.handle  # type: ignore[method-assign]
        if (numpy_random := sys.modules.get("numpy.random")) is not None:
            numpy_random.seed()

    return repair


def _running_listeners() -> list[QueueListener]:
    """Nothing but its thread leads to one."""
    targets = (getattr(thread, "_target", None) for thread in threading.enumerate())
    owners = (getattr(target, "__self__", None) for target in targets)
    return [owner for owner in owners if isinstance(owner, QueueListener)]


def _queue_handlers() -> list[QueueHandler]:
    loggers = [logging.root, *logging.root.manager.loggerDict.values()]
    handlers = (handler for one in loggers for handler in getattr(one, "handlers", ()))
    return [handler for handler in handlers if isinstance(handler, QueueHandler)]
