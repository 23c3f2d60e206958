from django.db import models


class Product(models.Model):
    name = models.CharField(max_length=100, primary_key=True)
    price = models.DecimalField(max_digits=8, decimal_places=2)
    stock = models.PositiveIntegerField()


class Order(models.Model):
    email = models.EmailField()
    product = models.ForeignKey(Product, on_delete=models.PROTECT)
    quantity = models.PositiveIntegerField()
    invoiced = models.DecimalField(max_digits=12, decimal_places=2, null=True)
