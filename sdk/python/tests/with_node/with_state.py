"""An application whose import sets up what a fork doesn't keep, or keeps too well."""

import logging
import os
import queue
import random
import subprocess
import sys
import threading
from logging.handlers import QueueHandler, QueueListener
from typing import Any

import orrery

IMPORTED_IN = os.getpid()

records: queue.Queue[logging.LogRecord] = queue.Queue()
logging.root.addHandler(QueueHandler(records))
QueueListener(records, logging.StreamHandler()).start()
threading.Thread(target=threading.Event().wait, name="log-shipper", daemon=True).start()

# NumPy is too large a package for one test. Like its generator, this one ignores forks.
generator: Any = random.Random()
generator = sys.modules.setdefault("numpy.random", generator)

# The worker gets a terminal, as in a shell.
if os.getsid(0) != os.getpid():
    os.setsid()
    os.dup2(os.open(os.ttyname(os.openpty()[1]), os.O_RDWR), 0)


@orrery.task(retry={"attempts": 1})
def draw() -> tuple[float, bool]:
    subprocess.run("stty -echo; stty -echo </dev/tty; cat", shell=True, capture_output=True)
    logging.error("drawing")
    return generator.random(), os.getpid() == IMPORTED_IN
