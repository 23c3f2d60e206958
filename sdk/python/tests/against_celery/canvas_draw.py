"""Draws a canvas from a seed, as a program that runs with Celery's names or with Orrery's."""

import random


def draw(seed: int) -> str:
    return _Draw(seed).program()


class _Draw:
    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._random = random.Random(seed)
        self._lines: list[str] = []
        self._signatures: list[str] = []
        self._alerts: list[str] = []
        # Plain canvases come too: in a wild one, one refusal hides all the rest.
        self._wildness = self._random.choice([0.3, 1, 1.5])
        self._failures = self._random.choice([0, 0, 0.3])

    def program(self) -> str:
        whole = self._part(self._random.choice([0, 1, 1, 1, 2, 2, 2, 3]), is_whole=True)
        if self._signatures and self._chance(0.15):
            self._change(self._random.choice(self._signatures))
        options = self._options() if self._random.random() < 0.6 else ""
        self._lines.append(f"result = {whole}{self._call(whole, options)}")
        if self._random.random() < 0.2:
            member = self._pick("None", "0", "-1")
            flags = f"parents={self._chance(0.4)}, terminate={self._chance(0.5)}"
            self._lines.append(f"revoke(result, member={member}, {flags})")
        return "\n".join(self._lines)

    def _call(self, whole: str, options: str) -> str:
        if whole.startswith(("group", "chord")) and self._random.random() < 0.3:
            return f"({options})"
        arguments = self._pick("(), {}", "(), {}", "('first',), {}", "('first',), {'given': 1}")
        return f".apply_async({arguments}, {options})"

    def _part(self, depth: int, is_whole: bool = False) -> str:
        if depth == 0 or (not is_whole and self._random.random() < 0.45):
            return self._signature()
        kind = self._pick("chain", "piped", "piped", "group", "group", "chord")
        count = 0 if self._chance(0.05) else self._random.choice([1, 2, 2, 2, 3, 3])
        parts = [self._part(depth - 1) for _ in range(max(count, 2) if kind == "piped" else count)]
        listed = ", ".join(parts)
        members = self._pick(f"[{listed}]", f"(one for one in [{listed}])")
        options = self._options() if self._chance(0.12) else ""
        if kind == "piped":
            name = self._name(kind, " | ".join(parts))
        elif kind == "chord":
            header = self._pick(members, f"group({members})")
            name = self._name(kind, f"chord({header}, {self._part(depth - 1)}, {options})")
        else:
            name = self._name(kind, f"{kind}({self._pick(members, listed or members)}, {options})")
        if kind == "group" and self._chance(0.05):
            self._lines.append(f"{name}.skew(start=0.1, stop=0.25, step=0.1)")
        if self._chance(0.08):
            name = self._name(kind, f"{name}.clone({self._pick('', '', '(7,)', self._options())})")
        return self._dressed(name)

    def _signature(self) -> str:
        if self._signatures and self._chance(0.15):
            more = self._pick("", "", "(7,)", "kwargs={'cloned': 1}", self._options())
            name = self._name("s", f"{self._random.choice(self._signatures)}.clone({more})")
        else:
            task = "crash" if self._random.random() < self._failures else "work"
            name = self._leaf(task, self._pick("", "1, "))
        if self._chance(0.2):
            self._change(name)
        self._signatures.append(name)
        return self._dressed(name)

    def _change(self, name: str) -> None:
        at = len(self._lines)
        changes = [f"args = ({at},)", f"args += ({at},)", f"kwargs['changed'] = {at}"]
        changes += [f"kwargs = {{**{name}.kwargs, 'new': {at}}}", "set(immutable=True)"]
        self._lines.append(f"{name}." + self._pick(*changes, "options['queue'] = 'z'"))

    def _dressed(self, name: str) -> str:
        if self._chance(0.25):
            self._lines.append(f"{name}.set({self._options()})")
        if self._chance(0.06):
            self._lines.append(f"{name}.link({self._link()})")
        if self._random.random() < 0.05 + self._failures:
            self._lines.append(f"{name}.{self._pick('on_error', 'link_error')}({self._alert()})")
        return name

    def _options(self) -> str:
        options = []
        if self._random.random() < 0.7:
            options.append("queue=" + self._pick("'x'", "'y'", "'z'", "None"))
        if self._random.random() < 0.4:
            options.append("countdown=" + self._pick("0.1", "0.2", "0", "None"))
        if self._chance(0.05):
            options.append(f"link={self._pick(self._link(), 'None')}")
        if self._chance(0.1):
            options.append(f"link_error={self._alert()}")
        return ", ".join(options)

    def _link(self) -> str:
        one, other = (self._leaf("work") for _ in range(2))
        return self._pick(one, one, one, f"{one} | {other}", f"group({one}, {other})")

    def _alert(self) -> str:
        if not self._alerts or self._random.random() < 0.3:
            self._alerts.append(self._leaf(self._pick("alert", "alert_id")))
        return self._random.choice(self._alerts) + self._pick("", ".clone()")

    def _leaf(self, task: str, args: str = "") -> str:
        tag = f"{self._seed}:s{len(self._lines)}"
        return self._name("s", f"{task}.{self._pick('s', 's', 'si')}({args}tag='{tag}')")

    def _name(self, kind: str, expression: str) -> str:
        name = f"{kind}{len(self._lines)}"
        self._lines.append(f"{name} = {expression.replace(', )', ')')}")
        return name

    def _chance(self, share: float) -> bool:
        return self._random.random() < share * self._wildness

    def _pick(self, *choices: str) -> str:
        return self._random.choice(choices)
