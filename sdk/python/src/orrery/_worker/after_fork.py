"""What a forked child would silently get wrong.

Queued logging, NumPy's random seed and the fork server of `multiprocessing` are mended. The
application's other threads are named.
"""

import logging
import sys
import threading
from collections.abc import Callable
from logging.handlers import QueueHandler, QueueListener

logger = logging.getLogger("orrery")

_STARTED_AGAIN = ("orrery-", "sentry", "Otel")
"""By their names: the threads that their libraries start again in a child."""
_NAMED_MAX = 10


def repairs_after_fork(has_start_hook: bool) -> Callable[[], None]:
    """Call it in the worker, and its result in each child."""
    listeners = {id(listener.queue): listener for listener in _running_listeners()}
    pairs = [(handler, listeners.get(id(handler.queue))) for handler in _queue_handlers()]
    if not has_start_hook and any(listener is None for _, listener in pairs):
        logger.warning(
            "A QueueHandler has no QueueListener in this process, so what child processes log may"
            " be lost: set up their logging in on_process_start, or use --start-method spawn"
        )
    _name_lost_threads(has_start_hook)

    def repair() -> None:
        for handler, listener in pairs:
            if listener is not None:
                # Its thread is gone. A new one would lose the last lines of a child that is killed.
                handler.enqueue = listener.handle  # type: ignore[method-assign]
        if (numpy_random := sys.modules.get("numpy.random")) is not None:
            numpy_random.seed()
        _forget_fork_server()

    return repair


def _forget_fork_server() -> None:
    """`multiprocessing` would fail to wait for the worker's server. Now it starts another one."""
    server = getattr(sys.modules.get("multiprocessing.forkserver"), "_forkserver", None)
    if server is not None:
        server._forkserver_pid = None


def _name_lost_threads(has_start_hook: bool) -> None:
    lost = sorted(thread.name for thread in threading.enumerate() if _is_lost(thread))
    if lost:
        more = f" and {len(lost) - _NAMED_MAX} more" if len(lost) > _NAMED_MAX else ""
        logger.log(
            logging.INFO if has_start_hook else logging.WARNING,
            "Child processes won't have these threads of the application: %s. If jobs need one, for"
            " example to send their logs, start it in on_process_start, or use"
            " --start-method spawn",
            ", ".join(lost[:_NAMED_MAX]) + more,
        )


def _is_lost(thread: threading.Thread) -> bool:
    return not (
        thread in (threading.main_thread(), threading.current_thread())
        or thread.name.startswith(_STARTED_AGAIN)
        or isinstance(_owner_of(thread), QueueListener)
    )


def _running_listeners() -> list[QueueListener]:
    """Nothing but its thread leads to one."""
    owners = map(_owner_of, threading.enumerate())
    return [owner for owner in owners if isinstance(owner, QueueListener)]


def _owner_of(thread: threading.Thread) -> object:
    return getattr(getattr(thread, "_target", None), "__self__", None)


def _queue_handlers() -> list[QueueHandler]:
    loggers = [logging.root, *logging.root.manager.loggerDict.values()]
    handlers = (handler for one in loggers for handler in getattr(one, "handlers", ()))
    return [handler for handler in handlers if isinstance(handler, QueueHandler)]
