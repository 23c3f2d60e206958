"""Django's own values as the arguments of a task."""

from typing import Any

import pytest
from django.db import models
from django.http import QueryDict
from django.utils.functional import SimpleLazyObject
from django.utils.safestring import mark_safe
from django.utils.translation import gettext_lazy
from orders.models import Product

import orrery


class State(models.TextChoices):
    NEW = "new"


class Level(models.IntegerChoices):  # type: ignore[metaclass, unused-ignore]
    LOW = 1


@orrery.task
def note(anything: Any, text: str = "") -> None: ...


def test_choices_and_lazy_text_go_as_their_values() -> None:
    lazy: Any = gettext_lazy("hello")
    payload = note.payload([State.NEW, {Level.LOW: lazy}, mark_safe("<b>"), QueryDict("a=1")], lazy)
    arguments = (["new", {1: "hello"}, "<b>", {"a": "1"}], "hello")
    assert repr(note.read_payload(payload)) == repr((arguments, {}))


@pytest.mark.parametrize(
    ("value", "remedy"),
    [
        (Product(pk=1), "anything is of type Product. Send its primary key"),
        (SimpleLazyObject(lambda: Product(pk=1)), "of type Product. Send its primary key"),
        ({"rows": Product.objects.all()}, r"anything.rows is of type QuerySet. Send list\("),
        (QueryDict("a=1&a=2"), "has several values for one key"),
    ],
    ids=["model", "lazy model", "QuerySet", "QueryDict"],
)
def test_other_values_are_refused_with_a_remedy(value: object, remedy: str) -> None:
    with pytest.raises(TypeError, match=remedy):
        note.delay(value)
