from django.db import IntegrityError, connection, transaction
from django.db.models import F
from django.http import HttpRequest, JsonResponse
from django.shortcuts import get_object_or_404
from django.tasks.exceptions import TaskResultDoesNotExist, TaskResultMismatch
from django.views.decorators.http import require_POST

from .models import Order, Product
from .tasks import send_confirmation, total_sales, write_invoice


@require_POST
def place_order(request: HttpRequest) -> JsonResponse:
    product = get_object_or_404(Product, name=request.POST["product"])
    email, quantity = request.POST["email"], int(request.POST["quantity"])
    try:
        with transaction.atomic():
            order = Order.objects.create(email=email, product=product, quantity=quantity)
            # Stored in this transaction, so no crash can leave an order without its invoice.
            write_invoice.delay_in(connection, order.pk, product.price)
            # Sent after the commit. This works with every store.
            send_confirmation.delay_on_commit(order.pk)
            # The database refuses a negative stock, and then neither job exists.
            Product.objects.filter(pk=product.pk).update(stock=F("stock") - quantity)
    except IntegrityError:
        return JsonResponse({"error": "out of stock"}, status=409)
    return JsonResponse({"order": order.pk}, status=201)


@require_POST
def start_sales_report(request: HttpRequest) -> JsonResponse:
    return JsonResponse({"report": total_sales.enqueue().id}, status=202)


def sales_report(request: HttpRequest, report_id: str) -> JsonResponse:
    try:
        report = total_sales.get_result(report_id)
    except TaskResultDoesNotExist, TaskResultMismatch:
        return JsonResponse({"error": "no such report"}, status=404)
    total = report.return_value if report.status == "SUCCESSFUL" else None
    return JsonResponse({"status": report.status, "total": total})
