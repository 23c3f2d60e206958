"""Keeps a chord going if one of its members dies between storing its result and telling it."""

from typing import Any

from celery import states

from ._nodes import logger


def counts_once(backend: Any) -> bool:
    """Whether a member may tell its chord twice. Backends other than Redis keep only a counter.

    Before Celery 5.7, Redis knows a member by its encoded result, which pickle may write otherwise.
    """
    has_set = getattr(backend, "_chord_zset", False) and backend.serializer == "json"
    return bool(has_set) or hasattr(backend, "_chord_part_return_script")


def free_claim(request: Any) -> None:
    """In Celery 5.7, a member that died with its chord's claim would block the callback."""
    backend = request.task.backend
    if request.chord and request.group and hasattr(backend, "_chord_publish_claim_expires"):
        key = backend.get_key_for_group(request.group, ".c")
        if backend.client.get(key) not in (b"done", "done"):
            backend.client.delete(key)


def tell_of_success(request: Any) -> None:
    """Does what the dead process of a task may not have done after it stored its result."""
    backend = request.task.backend
    if not request.chord:
        return
    if counts_once(backend):
        free_claim(request)
        backend.on_chord_part_return(
            request._context, states.SUCCESS, backend.get_result(request.id)
        )
    else:
        logger.warning(
            "The process of the task %s died after it had stored its result. Check that the"
            " callback of its chord %s runs, because the result backend may not have counted it.",
            request.id,
            request.group,
        )
