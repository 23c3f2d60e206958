"""Whether the first line of an answer gets through before the rest. A proxy may buffer it.

A line that arrives sooner than the node's `waitedMs` has arrived before the node wrote the rest.
"""

import time

_BUFFERED_MS = 100
"""A shorter wait may be over before a line has crossed the network."""
_LONG_BUFFERED_MS = 1_000
"""A line that was held back this long outweighs those that get through on another way."""
_DISTRUST_SECONDS = 60


class Streaming:
    """One for each address."""

    def __init__(self) -> None:
        self.works = False
        self._distrusted_until = 0.0

    def note(self, first_line_ms: float, waited_ms: float) -> None:
        """Notes the answer to a poll that could wait. Without a first line, its time is `inf`."""
        if first_line_ms + 1 < waited_ms:  # The latter is rounded.
            self.works = time.monotonic() >= self._distrusted_until
        elif waited_ms >= _BUFFERED_MS:
            self.works = False
            if waited_ms >= _LONG_BUFFERED_MS:
                self._distrusted_until = time.monotonic() + _DISTRUST_SECONDS
