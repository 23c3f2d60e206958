"""What the parts of a replay may use of their attempt. `Attempt` explains each member.

The attempt creates these parts, so they don't import it. A part that needs others too extends
`AttemptState` with them.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from typing import Any, NoReturn, Protocol

from ..._compat import Version
from ..._protocol.outbox import Verdict
from ..._protocol.step_starts import StepStarts
from ..definition import Handler
from ..guesses.checkpoint_loops import Visit
from ..step_history import Step


class CheckpointState(Protocol):
    """What the waits, the guard and the rules use of `Checkpoints`, which builds on the waits."""

    is_read: bool

    @property
    def may_skip(self) -> bool: ...
    def note_use(self, use: Visit) -> None: ...


class AttemptState(Protocol):
    # Fixed from its start.
    data: Mapping[str, Any]
    handler: Handler[Any, Any]
    lock: threading.RLock
    began_at: float
    is_strict: bool
    is_trial: bool
    revision: int
    is_revised: bool
    has_revision_3: bool
    has_revision_4: bool
    starts: StepStarts

    def behaves_as(self, version: Version) -> bool: ...

    # How far the handler has come.
    given_position: float
    replayed_position: float
    own_position: float

    @property
    def checkpoints(self) -> CheckpointState: ...
    @property
    def is_replaying(self) -> bool: ...
    @property
    def is_repeating(self) -> bool: ...
    @property
    def is_in_other_thread(self) -> bool: ...
    @property
    def is_in_branch(self) -> bool: ...
    @property
    def seconds_left(self) -> float: ...
    def note_delivery(self, position: float | None) -> None: ...
    def note_work(self) -> None: ...

    # Reports to the node.
    on_timed_steps: Callable[[list[Step]], object]

    def ask(self, fields: dict[str, Any]) -> Future[Verdict]: ...
    def send(self, fields: dict[str, Any]) -> Future[Verdict]: ...
    def explain(self, line: str) -> None: ...
    def explain_once(self, line: str) -> None: ...
    def warn(self, text: str) -> None: ...

    # Whether it is ending.
    stop_report: dict[str, Any] | None
    leaving: dict[str, Any] | None
    error: BaseException | None
    is_mismatched: bool

    @property
    def is_over(self) -> bool: ...
    @property
    def must_halt(self) -> bool: ...
    def refusal(self) -> Exception | None: ...
    def raise_if_stopped(self) -> None: ...
    def raise_if_suspended(self) -> None: ...

    # Ways to end it.
    def suspend(self, report: dict[str, Any]) -> None: ...
    def leave(self, report: dict[str, Any]) -> None: ...
    def restart(self) -> None: ...
    def postpone_until_upgrade(self, what: str, version: str) -> None: ...
    def mismatch(
        self, message: str, change: str | None = None, cause: BaseException | None = None
    ) -> None: ...
    def enforce(self, broken_rule: str | None, within: Step | None) -> None: ...
    def abandon(self, within: Step | None) -> NoReturn: ...
    def refuse(self, error: Exception) -> Exception: ...
    def refuse_wait(self, message: str, retryable: bool = False) -> Exception: ...
