"""What is wrong with a value, and where. No message shows the value, which may be a secret."""

from __future__ import annotations


class Problem(Exception):
    """Each container that it passes on its way up puts its own step before the path."""

    def __init__(self, text: str, path: str = "") -> None:
        self.findings = [(path, text)]
        """One for each choice of a union."""

    def under(self, step: str) -> Problem:
        self.findings = [(step + path, text) for path, text in self.findings]
        return self

    def describe(self, root: str) -> str:
        lines = (f"{root}{path} {text}" for path, text in self.findings)
        return ", or ".join(dict.fromkeys(lines))


class Unwritable(Problem):
    """JSON has no form for the value."""


class Misfit(Problem):
    """The JSON doesn't fit the annotation."""


class Change(Problem):
    """The JSON fits, but is read as another value."""


class MixUp(Change):
    """It is read as a value of another class, which no class has asked for."""


class Untyped(Misfit, Change):
    """The annotation says too little to build the value."""


def name_of(value: object) -> str:
    name = value.__class__.__name__
    return {"Number": "float", "NoneType": "None"}.get(name, name).lstrip("_")


def another_value() -> Change:
    return Change(
        "would arrive with another value. Its class must keep what it is given: look for an"
        " excluded field, or a validator or __post_init__ that changes it"
    )


def another_factory() -> Change:
    return Change(
        "is a defaultdict whose factory can't be sent. Use list, dict, set, int, float or str as"
        " the factory, or send dict(…) of it"
    )


def change(sent: object, got: object) -> Change:
    if sent.__class__ is got.__class__:
        return another_value()
    return Change(
        f"is of type {name_of(sent)}, but would arrive as {name_of(got)}. Annotate it with its own"
        " type, or convert it before you send it"
    )
