"""A worker whose handler uses sets. A test restarts it with another seed for hashes."""

from dataclasses import dataclass

import orrery


@dataclass
class Payday:
    customers: set[str]


@orrery.handler("pay-each")
def pay_each(ctx: orrery.Context, payday: Payday) -> list[tuple[str, str]]:
    """Returns each customer with the one whom its step has paid."""
    few = set(sorted(payday.customers)[:4])
    for own in (few, {*payday.customers}):
        ctx.call("echo", {"nested": [own]})
        ctx.call("echo", dict.fromkeys(own))
    pairs = []
    for customer in payday.customers - {"nobody"}:
        pairs.append((customer, ctx.step(f"pay {len(pairs)}", str, customer)))
        if len(pairs) == 6:
            ctx.wait_for("go")
    return pairs


if __name__ == "__main__":
    orrery.Worker([pay_each]).run()
