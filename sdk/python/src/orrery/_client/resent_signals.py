"""Notices a signal for a key that a handler sends again in each replay."""

from .._handler.attempt import current_attempt


def warn_of_resent_signal() -> None:
    """The calling code sends a signal without an idempotency key."""
    attempt = current_attempt.get()
    if attempt is not None and (attempt.is_repeating or attempt.is_suspended):
        when = "is suspended" if attempt.is_suspended else "wakes"
        attempt.explain_once(
            f"a client's signal is sent again each time that this job {when}, because it is sent"
            " outside of steps. Send it in a step, or give it an idempotency_key"
        )
