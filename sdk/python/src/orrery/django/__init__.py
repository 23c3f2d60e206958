"""Orrery as a Django app: add "orrery.django" to `INSTALLED_APPS`.

To read the code, begin with `apps`, which applies the settings, and with the command
`orrery_worker`. `backend` serves `django.tasks`.
"""
