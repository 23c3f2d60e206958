"""Orrery as a Django app: add "orrery.django" to `INSTALLED_APPS`."""
