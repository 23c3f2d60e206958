"""Turns Python values into JSON and back, so that each arrives as it was sent or is refused.

`writing` needs no annotation. `annotations` builds a `Shape` from one, which reads JSON and tells
whether what it has read is what was sent. Begin with `crossing`, which puts these together.

No library does this for us: pydantic rounds a `Decimal` that was written as a number, msgspec
refuses unions of dataclasses, and all three with cattrs fail on a name under `TYPE_CHECKING`.
"""
