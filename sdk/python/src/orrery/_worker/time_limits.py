"""How long polls wait, and when a poll or a batch of reports is given up.

Only a missing answer shows a frozen node, so waits and limits are short. If they run out again and
again, then all nodes or the link are slow, and only longer ones let anything finish.
"""

import math
import time

RESPONSE_SECONDS = 10
"""How long an answer may take at most, beyond the wait of a poll that goes alone."""
_PROMPT_SECONDS = 3
"""How long it may take beyond the wait that nodes advise."""
_UPLOAD_BYTES_PER_SECOND = 100_000
_PATIENT_AFTER_SILENCES = 3
_PATIENT_WITHIN_SECONDS = 30


class TimeLimits:
    def __init__(self) -> None:
        self.advised_wait_ms: int | None = None
        """The latest answer's `pollWaitMs`."""
        self._silences = [-math.inf] * _PATIENT_AFTER_SILENCES

    def note_silence(self) -> None:
        """A node was left because it didn't answer."""
        self._silences = [*self._silences[1:], time.monotonic()]

    def note_small_answer(self, seconds: float) -> None:
        """One that would have missed the short limit keeps the long ones."""
        short = (self.advised_wait_ms or math.inf) / 1000 + _PROMPT_SECONDS
        if seconds > short and self.is_patient:
            self._silences = [time.monotonic()] * _PATIENT_AFTER_SILENCES

    @property
    def is_patient(self) -> bool:
        return time.monotonic() - self._silences[0] < _PATIENT_WITHIN_SECONDS

    def wait_ms(self, longest: int) -> int:
        return min(longest, self.advised_wait_ms or longest)

    def seconds(self, wait_ms: int, report_bytes: int) -> float:
        long = RESPONSE_SECONDS + (0 if report_bytes else wait_ms / 1000)
        if (advised := self.advised_wait_ms) is None or self.is_patient:
            return long
        upload = report_bytes / _UPLOAD_BYTES_PER_SECOND
        return min(long, max(wait_ms, advised) / 1000 + _PROMPT_SECONDS + upload)
