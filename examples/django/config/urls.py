from django.urls import path
from orders import views

urlpatterns = [
    path("orders", views.place_order),
    path("sales", views.start_sales_report),
    path("sales/<str:report_id>", views.sales_report),
]
