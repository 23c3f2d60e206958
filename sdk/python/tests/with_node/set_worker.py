"""A worker whose handler uses sets. A test restarts it with another seed for hashes."""

from dataclasses import dataclass
from typing import Any

import orrery


@dataclass
class Payday:
    customers: set[str]


@orrery.handler("pay-each")
def pay_each(ctx: orrery.Context, payday: Payday) -> list[tuple[str, Any]]:
    """Returns each customer with the one whom its step has paid."""
    few = set(sorted(payday.customers)[:4])
    for own in (few, {*payday.customers}):
        ctx.call("echo", {"nested": [own]})
        ctx.call("echo", dict.fromkeys(own))
    pairs: list[tuple[str, Any]] = []
    for customer in payday.customers - {"nobody"}:
        pairs.append((customer, ctx.step(f"pay {len(pairs)}", "{}".format, customer)))
        if len(pairs) == 6:
            ctx.wait_for("go")
    return pairs


if __name__ == "__main__":
    orrery.Worker([pay_each]).run()
