"""Shows the worker's log on the console, whatever else the project's `LOGGING` does with it."""

import logging
import sys


def log_to_console(level: str) -> None:
    """Without handlers on the root logger, it also shows what tasks log."""
    root, ours = logging.getLogger(), logging.getLogger("orrery")
    console = logging.StreamHandler()
    console.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(name)s: %(message)s"))
    console.addFilter(lambda record: not _is_shown(record, console))
    if ours.level == logging.NOTSET:
        ours.setLevel(level)
    if not root.handlers:
        root.setLevel(level)
        root.addHandler(console)
    elif not ours.handlers:
        ours.addHandler(console)


def _is_shown(record: logging.LogRecord, but: logging.Handler) -> bool:
    """Whether another handler writes it to the console. Many do so only with `DEBUG`."""
    logger: logging.Logger | None = logging.getLogger(record.name)
    while logger is not None:
        for handler in logger.handlers:
            is_console = getattr(handler, "stream", None) in (sys.stdout, sys.stderr)
            takes_it = is_console and handler is not but and record.levelno >= handler.level
            if takes_it and handler.filter(record):
                return True
        logger = logger.parent
    return False
