"""The worker finds this module because it is named `tasks`."""

from decimal import Decimal

from django.core.mail import send_mail
from django.db.models import Sum
from django.tasks import task

import orrery

from .models import Order, Product


@orrery.task
def write_invoice(order_id: int, price: Decimal) -> None:
    order = Order.objects.get(pk=order_id)
    order.invoiced = price * order.quantity
    order.save(update_fields=["invoiced"])


@orrery.task(queue="mail", retry={"attempts": 5, "on": [OSError, TimeoutError]}, timeout="30s")
def send_confirmation(order_id: int) -> None:
    order = Order.objects.get(pk=order_id)
    text = f"We are packing {order.quantity} of {order.product.name}."
    send_mail(f"Your order {order.pk}", text, "shop@example.com", [order.email])


@orrery.task(schedule={"cron": "0 6 * * *"})  # In the project's TIME_ZONE.
def restock() -> int:
    return Product.objects.filter(stock__lt=10).update(stock=10)


@task  # Django's own decorator works too.
def total_sales() -> str:
    return str(Order.objects.aggregate(total=Sum("invoiced", default=0))["total"])
