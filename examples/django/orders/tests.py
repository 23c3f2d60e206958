"""These tests need no node."""

from decimal import Decimal

from django.core import mail
from django.test import TestCase, override_settings

from orrery.django.testing import TestNode

from .models import Order, Product
from .tasks import restock, send_confirmation, write_invoice


class ShopTests(TestCase):
    def setUp(self) -> None:
        Product.objects.create(name="globe", price=Decimal("19.90"), stock=3)

    def order(self, quantity: int) -> int:
        form = {"email": "ann@example.com", "product": "globe", "quantity": quantity}
        # A TestCase never commits, so this stands in for the commit.
        with self.captureOnCommitCallbacks(execute=True):
            return self.client.post("/orders", form).status_code

    def test_an_order_submits_its_jobs(self) -> None:
        with TestNode() as node:
            assert self.order(2) == 201
        order = Order.objects.get()
        node.assert_submitted(write_invoice, order.pk, Decimal("19.90"))
        node.assert_submitted(send_confirmation, order.pk)

    def test_a_refused_order_is_not_confirmed(self) -> None:
        with TestNode() as node:
            assert self.order(4) == 409
        node.assert_not_submitted(send_confirmation)

    @override_settings(ORRERY={"EAGER": True})
    def test_an_order_is_confirmed_and_counted(self) -> None:
        self.order(2)
        assert mail.outbox[0].body == "We are packing 2 of globe."
        report = self.client.post("/sales").json()["report"]
        assert self.client.get(f"/sales/{report}").json()["total"] == "39.80"

    def test_a_task_is_still_a_function(self) -> None:
        assert restock() == 1
        assert Product.objects.get().stock == 10
