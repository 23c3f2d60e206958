"""Runs a real node for as long as a test needs it."""

from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path

_READY = re.compile(r'"event":"node\.ready".*?"http":"([^"]+)"')
_FLAGS = ["--http", "127.0.0.1:0", "--log-level", "info"]
_START_SECONDS_MAX = 120
_STOP_SECONDS_MAX = 5


class Server:
    """Within `with`, a node on a free port, with an empty store in a temporary folder.

    `config` is its `cluster.json`. It gets none of the `ORRERY_…` variables, which may name a
    real store.
    """

    url: str

    def __init__(self, config: Mapping[str, object] | None = None) -> None:
        self._config = json.dumps(dict(config or {}))

    def log(self) -> str:
        """What the running node has logged so far."""
        return self._log.read_text("utf-8", "replace")

    def __enter__(self) -> Server:
        env = {name: value for name, value in os.environ.items() if not name.startswith("ORRERY_")}
        with contextlib.ExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="orrery-")))
            (folder / "cluster.json").write_text(self._config)
            self._log = folder / "node.log"
            process = subprocess.Popen(
                [sys.executable, "-m", "orrery_server", "node", *_FLAGS],
                cwd=folder,
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=stack.enter_context(self._log.open("ab")),
                stderr=subprocess.STDOUT,
            )
            stack.callback(_stop, process)
            self.url = self._url_when_ready(process)
            self._running = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._running.close()

    def _url_when_ready(self, process: subprocess.Popen[bytes]) -> str:
        # Counted, because a test may have frozen the clock.
        for _ in range(_START_SECONDS_MAX * 50):
            if ready := _READY.search(self.log()):
                return ready[1]
            if (code := process.poll()) is not None:
                raise RuntimeError(f"the node ended at its start, with code {code}:\n{self.log()}")
            time.sleep(1 / 50)
        raise TimeoutError(f"the node isn't ready after {_START_SECONDS_MAX} s:\n{self.log()}")


def _stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(_STOP_SECONDS_MAX)
    process.kill()
    process.wait()
