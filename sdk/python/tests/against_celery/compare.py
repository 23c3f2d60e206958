"""Compares random canvases on Celery and on Orrery. tests/sdk/celery_test.ts starts the servers."""

import argparse
import sys
from collections import Counter

import on_celery
import on_orrery
from canvas_draw import draw
from canvas_scene import Outcome

import orrery

REFUSED_SHARE_MAX = 0.15
"""Refusing everything would pass otherwise."""


def verdict_of(theirs: Outcome, ours: Outcome) -> str:
    if ours.error is None:
        return "agree" if sorted(theirs.calls) == sorted(ours.calls) else "differ"
    # Only a revocation is refused when jobs exist already.
    is_in_time = not ours.calls or "revoke" in str(ours.error)
    return "raise" if "in Celery" in str(ours.error) and is_in_time else "differ"


def show(seed: int, theirs: Outcome, ours: Outcome) -> None:
    print(f"\n# seed {seed}\n{draw(seed)}")
    if ours.error is not None:
        print(f"# Orrery raises {ours.error!r}")
        return
    for side, one, other in [("Celery", theirs, ours), ("Orrery", ours, theirs)]:
        for call in sorted((Counter(one.calls) - Counter(other.calls)).elements()):
            print(f"# only {side}: {call}")


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--canvases", type=int, default=300)
    parser.add_argument("--plain", action="store_true", help='without canvas="celery"')
    asked = parser.parse_args()
    orrery.configure_tasks(ids="uuid", delivery="at-most-once", calls="celery")
    if not asked.plain:
        orrery.configure_tasks(canvas="celery")

    # No application has a canvas that makes Celery itself raise. Spare ones replace those.
    drawn = range(asked.seed, asked.seed + asked.canvases * 5 // 4)
    theirs = on_celery.run({seed: draw(seed) for seed in drawn})
    seeds = [seed for seed in drawn if theirs[seed].error is None][: asked.canvases]
    ours = on_orrery.run({seed: draw(seed) for seed in seeds})

    verdicts = {seed: verdict_of(theirs[seed], ours[seed]) for seed in seeds}
    for seed in sorted(seeds, key=lambda seed: len(draw(seed))):
        if verdicts[seed] == "differ":
            show(seed, theirs[seed], ours[seed])
    reasons = Counter(str(ours[seed].error) for seed in seeds if verdicts[seed] == "raise")
    for reason, count in reasons.most_common():
        print(f"{count} raise: {reason}")
    counts = Counter(verdicts.values())
    print(
        f"{len(seeds)} canvases with {sum(len(one.calls) for one in ours.values())} calls:"
        f" {counts['agree']} agree, {counts['raise']} raise, {counts['differ']} differ."
        f" Celery itself raised for {seeds[-1] - asked.seed + 1 - len(seeds)} others."
    )
    return not counts["differ"] and counts["agree"] >= asked.canvases * (1 - REFUSED_SHARE_MAX)


if __name__ == "__main__":
    sys.exit(not main())
