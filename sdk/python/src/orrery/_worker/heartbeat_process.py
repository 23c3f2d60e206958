"""The child process that sends a worker's heartbeats.

A thread couldn't: one call such as `sorted()` can hold the interpreter's lock for longer than a
lease. This process ends with its parent, and is silent while the parent is stopped.

It reads lines of JSON. The first has the settings. The others have `startedPoll`, `finishedPoll`,
`turn` (of the addresses) and any of `held` (all tokens), `add`, `drop`, `state`, `begun` (by token:
a `seq` and the tries of steps), `concurrency`, `paused`, `transfer` (a poll whose large answer is
arriving), `waitMs` (of the poll that starts) and `now` (send a heartbeat at once).
It writes stop orders, problems, and the turns that it has left.

Waking for each line would cost a third as much as the job. So it reads before each heartbeat, now
and then, and when the parent rings the bell, which is a socket.

The parent writes several times per lease. If it is silent for `silenceSeconds`, it is blocked and
can't read the answers of its polls. This process then reports them as finished, so that their jobs
go to other workers instead of being lost. The parent measures its own silence, and drops them too.
Many shorter blocks can keep an answer unread too. So even an idle worker sends heartbeats while a
poll is overdue, and these keep the leases in its answer.
"""

import json
import os
import queue
import select
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any, NoReturn

from .._errors import RefusedError, UnreachableError
from .._protocol.outbox import REPORTS_MAX
from .._protocol.step_starts import StepTry, begun_report
from .._values.json_text import to_bytes
from .connection import Connection, Endpoint
from .slow_link import SlowLink

_READS_PER_SILENCE = 20
"""A line counts from when it is read, so a silence is noticed later by this part of it."""
_OVERDUE_SECONDS = 0.5
"""A poll is overdue so long after the end of its wait."""
_REPORT_BYTES_MAX = 200_000
"""A heartbeat must stay quick. Further reports go with the next one."""


def is_suspended(pid: int) -> bool:
    try:
        state = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2]
    except OSError:
        try:
            command = ["ps", "-o", "stat=", "-p", str(pid)]
            state = subprocess.run(command, capture_output=True, check=False).stdout
        except OSError:
            return False
    return state.strip()[:1] in (b"T", b"t")


class _Sender:
    def __init__(self, settings: dict[str, Any]) -> None:
        self._settings = settings
        self._connection = Connection(
            Endpoint(*settings["endpoint"]),
            settings["worker"],
            lambda turn, is_silent: self._output.put({"turn": turn, "silent": is_silent}),
        )
        self._connection.turn, self._connection.digest = settings["turn"], settings["digest"]
        self._slow_link = SlowLink(self._connection)
        self._interval: float = min(2, settings["worker"]["leaseMs"] / 4000)
        self._lock = threading.Lock()
        self._wake = threading.Event()
        self._output: queue.SimpleQueue[object] = queue.SimpleQueue()
        self._unread = b""
        self._heard_at = time.monotonic()
        self._held: set[str] | None = None
        self._ordered: set[str] = set()
        self._begun: dict[str, tuple[int, list[StepTry]]] = {}
        self._started_poll = 0
        self._finished_poll = 0
        self._transfer_poll = 0
        self._waiting_poll = 0
        self._overdue_at = 0.0
        self._state: str | None = None
        self._is_paused = False
        self._owed = False
        self._failing = False

    def run(self) -> NoReturn:
        os.set_blocking(0, False)
        threading.Thread(target=self._read_forever, daemon=True).start()
        threading.Thread(target=self._write_forever, daemon=True).start()
        while True:
            began = time.monotonic()
            self._wake.clear()
            # Processes that the parent has forked may keep the pipe open after its end.
            if os.getppid() != self._settings["parent"]:
                os._exit(0)
            heartbeat = self._next_heartbeat()
            pause = self._interval
            if heartbeat is not None:
                if is_suspended(self._settings["parent"]):
                    self._owed = True
                elif not self._send(b',"heartbeat":' + to_bytes(heartbeat), self._next_reports()):
                    self._owed = True
                    pause = min(pause, 0.5)
                if heartbeat.get("state") == "stopped":
                    os._exit(0)
            elif self._connection.has_several and not is_suspended(self._settings["parent"]):
                self._send(b"", {})  # An idle worker checks that its node still answers.
            self._wake.wait(began + pause - time.monotonic())

    def _next_heartbeat(self) -> dict[str, Any] | None:
        with self._lock:
            now = time.monotonic()
            self._read()
            if self._held is None:
                return None
            blocked = now - self._heard_at > self._settings["silenceSeconds"]
            if blocked:
                self._finished_poll = self._started_poll
            is_overdue = self._waiting_poll > self._finished_poll and now > self._overdue_at
            has_leases = self._held or self._transfer_poll > self._finished_poll or is_overdue
            # A paused worker has no poll to show that it is there.
            if not (has_leases or self._owed or self._state or blocked or self._is_paused):
                return None
            self._owed = False
            self._ordered &= self._held
            heartbeat = {"held": list(self._held), "finishedPoll": self._finished_poll}
            return heartbeat | ({"state": self._state} if self._state else {})

    def _next_reports(self) -> dict[tuple[str, int], bytes]:
        """By their tokens and `seq`."""
        reports, size = {}, 0
        with self._lock:
            for token, (seq, tries) in self._begun.items():
                reports[token, seq] = to_bytes({"token": token, "seq": seq} | begun_report(tries))
                size += len(reports[token, seq])
                if size > _REPORT_BYTES_MAX or len(reports) == REPORTS_MAX:
                    break
        return reports

    def _send(self, fields: bytes, reports: dict[tuple[str, int], bytes]) -> bool:
        if reports:
            fields += b',"reports":[%b]' % b",".join(reports.values())
        turn, sent_at = self._connection.turn, time.monotonic()
        try:
            answer = self._connection.send("report", fields, self._interval + 2)
        except (RefusedError, UnreachableError) as error:
            if not self._failing:
                self._output.put({"problem": str(error)})
            self._failing = True
            return False
        self._failing = False
        if self._connection.has_several and self._state is None:
            self._slow_link.note(turn, time.monotonic() - sent_at - answer["waitedMs"] / 1000)
        self._interval = answer["heartbeatMs"] / 1000
        with self._lock:
            for (token, seq), verdict in zip(reports, answer["verdicts"], strict=False):
                is_latest = token in self._begun and self._begun[token][0] == seq
                if is_latest and verdict["verdict"] != "retry":
                    del self._begun[token]
        for order in answer["stop"]:
            if order["token"] not in self._ordered or order["reason"] == "stale":
                self._ordered.add(order["token"])
                self._output.put(order)
        return True

    def _read_forever(self) -> None:
        bell = os.dup(self._settings["bell"])  # `select` takes only low numbers.
        pause = self._settings["silenceSeconds"] / _READS_PER_SILENCE
        while True:
            select.select([0], [], [])
            with self._lock:
                self._read()
            if select.select([bell], [], [], pause)[0]:
                os.read(bell, 1 << 16)

    def _read(self) -> None:
        """Applies everything that the parent has written."""
        while True:
            try:
                data = os.read(0, 1 << 16)
            except BlockingIOError:
                return
            if not data:
                os._exit(0)
            self._heard_at = time.monotonic()
            *lines, self._unread = (self._unread + data).split(b"\n")
            for line in lines:
                self._apply(json.loads(line))

    def _apply(self, message: dict[str, Any]) -> None:
        if "held" in message:
            self._held = set(message["held"])
        if self._held is None:
            return
        self._held.update(message.get("add", ()))
        for token in message.get("drop", ()):
            self._held.discard(token)
            self._begun.pop(token, None)
        for token, (seq, tries) in message.get("begun", {}).items():
            if token in self._held:
                self._begun[token] = seq, [StepTry(*one) for one in tries]
        self._connection.advance(message["turn"])
        self._started_poll = message["startedPoll"]
        self._finished_poll = max(self._finished_poll, message["finishedPoll"])
        self._transfer_poll = max(self._transfer_poll, message.get("transfer", 0))
        if wait_ms := message.get("waitMs"):
            self._waiting_poll = self._started_poll
            self._overdue_at = self._heard_at + wait_ms / 1000 + _OVERDUE_SECONDS
        self._state = message.get("state", self._state)
        self._is_paused = message.get("paused", self._is_paused)
        if "concurrency" in message:
            self._connection.declare_concurrency(message["concurrency"])
        if message.get("now"):
            self._owed = True
            self._wake.set()

    def _write_forever(self) -> None:
        """In a thread of its own, because a blocked parent doesn't read."""
        while True:
            sys.stdout.buffer.write(to_bytes(self._output.get()) + b"\n")
            sys.stdout.buffer.flush()


def main() -> None:
    # Terminals and service managers signal all processes, but the parent still has jobs to finish.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    sender = _Sender(json.loads(sys.stdin.buffer.readline()))
    os.write(1, b"ready\n")
    sender.run()
