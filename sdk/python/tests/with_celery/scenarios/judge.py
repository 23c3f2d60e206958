"""Compares two ledgers. It counts runs and positions, and measures no duration."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from .ledger import Entry, Ledger
from .plan import Plan, Revoke


class Difference(NamedTuple):
    kind: str
    message: str


def differences(plan: Plan, redis: Ledger, orrery: Ledger) -> Iterator[Difference]:
    stuck = {
        name: ledger.subjects("stuck") or ["its process has died"]
        for name, ledger in (("Redis", redis), ("Orrery", orrery))
        if not ledger.entries("finished")
    }
    for name, reasons in stuck.items():
        yield Difference(f"stuck on {name}", reasons[0])
    if stuck:
        return
    yield from _of_runs(plan, Counter(redis.subjects("began")), Counter(orrery.subjects("began")))
    theirs = _overtakers(redis)
    for run, count in _overtakers(orrery).items():
        # Which tasks a worker has reserved by then is a matter of chance on both brokers.
        if run in theirs and count > theirs[run] + plan.prefetch:
            yield Difference("late", f"{count} later tasks overtook {run}, on Redis {theirs[run]}")
    for run in sorted(_too_soon(orrery) - _too_soon(redis)):
        yield Difference("too soon", f"{run} began before it was due, or in a removed queue")
    for run in sorted(_charged_twice(orrery) - _charged_twice(redis)):
        yield Difference("throttled", f"{run} used up a worker's rate limit more than once")


def _of_runs(plan: Plan, redis: Counter[str], orrery: Counter[str]) -> Iterator[Difference]:
    revoked = _revoked_runs(plan)
    for run in sorted(redis | orrery):
        message = f"{run} ran {orrery[run]} times, on Redis {redis[run]}"
        if run in revoked:
            # Redis loses a revocation with the workers that heard it. Orrery promises more.
            if orrery[run]:
                yield Difference("forgotten, as on Redis" if redis[run] else "revoked", message)
        elif orrery[run] > redis[run]:
            yield Difference("repeated", message)
        elif orrery[run] == 0:
            yield Difference("lost", message)


def _revoked_runs(plan: Plan) -> set[str]:
    runs = set()
    for call in (one.call for one in plan.steps if isinstance(one, Revoke)):
        has_begun = call.gate is not None
        for link in filter(None, (call, call.then)):
            runs |= {f"{link.label}/{n}" for n in range(has_begun, len(link.retry_after) + 1)}
    return runs


def _overtakers(ledger: Ledger) -> dict[str, int]:
    """For each task that was lined up, how many that should have followed it began before it.

    Only those of the same process or thread count, since any other may just have been quicker.
    """
    sent: dict[str, Entry] = {}
    lined_up: set[str] = set()
    begun: list[Entry] = []
    counts = {}
    for entry in ledger.entries():
        if entry.kind == "sent" and entry.details["task"] in ("early", "late"):
            sent[entry.subject] = entry
        elif entry.kind in ("lined up", "caught up"):
            lined_up, begun = set(sent) if entry.kind == "lined up" else set(), []
        elif entry.kind == "began" and entry.subject in sent:
            if entry.subject in lined_up:
                rivals = [sent[one.subject] for one in begun if one.runner == entry.runner]
                counts[entry.subject] = sum(_follows(one, sent[entry.subject]) for one in rivals)
            begun.append(entry)
    return counts


def _follows(rival: Entry, task: Entry) -> bool:
    return (
        rival.time > task.time
        and not rival.details["due"]
        and rival.details["queue"] == task.details["queue"]
        and rival.details["priority"] >= task.details["priority"]
    )


def _too_soon(ledger: Ledger) -> set[str]:
    due: dict[str, float] = {}
    sent_since_removal: dict[str, set[str]] = {}
    runs = set()
    for kind, subject, _, time, details in ledger.entries():
        if kind == "removed":
            sent_since_removal[subject] = set()
        elif kind == "adding":
            sent_since_removal.pop(subject, None)
        elif kind == "sent":
            due[subject] = details["due"]
            sent_since_removal.get(details["queue"], set()).add(subject)
        elif kind == "began":
            is_removed = any(subject in some for some in sent_since_removal.values())
            if is_removed or time < due[subject] - 0.001:  # A node counts in milliseconds.
                runs.add(subject)
    return runs


def _charged_twice(ledger: Ledger) -> set[str]:
    tokens = Counter((one.subject, one.runner) for one in ledger.entries("token"))
    return {run for (run, _), count in tokens.items() if count > 1}
