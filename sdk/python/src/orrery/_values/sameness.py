"""Whether two values are the same. `==` won't do: it takes 1 for True, and some classes lack it."""

from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Mapping
from datetime import datetime, time
from decimal import Decimal
from typing import Any

from .classes import values_of
from .problems import Change, another_factory, change
from .texts import text_type_of
from .writing import is_lazy_text

_JSON_SCALARS = (bool, str, int, float)
_PLAIN = frozenset({*_JSON_SCALARS, type(None)})


def is_plain(value: object) -> bool:
    """Whether it has only JSON's own types. It must not contain itself."""
    items: list[Any] = [value]
    for item in items:
        if (kind := type(item)) is dict:
            items += item
            items += item.values()
        elif kind is list:
            items += item
        elif kind not in _PLAIN:
            return False
    return True


def is_same(sent: object, got: object) -> bool:
    try:
        require_same(sent, got)
    except Change:
        return False
    return True


def require_same(sent: Any, got: Any) -> None:
    """Raises a `Change`. A subclass of a built-in type, such as `IntEnum`, counts as its value."""
    if sent is got:
        return
    if is_lazy_text(sent):
        sent = str(sent)
    if _family(sent) is not _family(got):
        raise change(sent, got)
    if (fields := values_of(sent)) is not None:
        return _require_same_items(fields, values_of(got) or {})
    if isinstance(sent, defaultdict) and sent.default_factory is not got.default_factory:
        raise another_factory()
    if isinstance(sent, Mapping):
        return _require_same_items(sent, got)
    if isinstance(sent, list | tuple | deque | set | frozenset) and len(sent) != len(got):
        raise change(sent, got)
    if isinstance(sent, set | frozenset):
        equals = {item: item for item in got}
        for item in sent:
            if not is_same(item, equals.get(item)) and not any(is_same(item, one) for one in got):
                raise change(item, equals.get(item, next(iter(got)))).under("[…]")
    elif isinstance(sent, list | tuple | deque):
        for at, pair in enumerate(zip(sent, got, strict=True)):
            try:
                require_same(*pair)
            except Change as problem:
                raise problem.under(f"[{at}]") from None
    elif _essence(sent) != _essence(got):
        raise change(sent, got)


def _require_same_items(sent: Mapping[Any, Any], got: Mapping[Any, Any]) -> None:
    if len(sent) != len(got):
        raise change(sent, got)
    for (key, item), (got_key, got_item) in zip(sent.items(), got.items(), strict=True):
        if not is_same(key, got_key):
            raise change(key, got_key).under("'s key")
        # Django's QueryDict shows only the last of a key's values.
        if hasattr(sent, "getlist") and len(sent.getlist(key)) > 1:
            raise Change("has several values for one key. Send a dict of lists instead")
        try:
            require_same(item, got_item)
        except Change as problem:
            raise problem.under(f".{key}") from None


def _family(value: object) -> object:
    kind: Any = value.__class__
    if kind in _JSON_SCALARS or values_of(value) is not None:
        return kind
    if (text_type := text_type_of(kind)) is not None:
        return text_type.kind
    bases = (
        *_JSON_SCALARS,
        list,
        tuple,
        set,
        frozenset,
        Counter,
        OrderedDict,
        defaultdict,
        Mapping,
    )
    return next((base for base in bases if issubclass(kind, base)), kind)


def _essence(value: object) -> object:
    if isinstance(value, datetime | time):
        # In a repeated hour, `==` finds no time equal to one in another zone.
        return value.isoformat(), value.tzinfo is None
    return str(value) if isinstance(value, Decimal) else value
