"""Tasks: handlers that are ordinary functions, and are submitted with `.delay`.

Begin with `task`. `arguments` turns a call into a payload and back. `celery_options`,
`celery_results` and `task_base` serve code that was written for Celery.
"""
