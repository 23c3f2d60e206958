"""The `task` decorator: a handler that is an ordinary function, with `.delay`."""

# Of the overloads of the decorator, the first one that fits is meant.
# mypy: disable-error-code="overload-overlap"

from __future__ import annotations

import functools
import inspect
import logging
import sys
import weakref
from collections.abc import Callable, Coroutine, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Generic, NoReturn, ParamSpec, TypeVar, cast, overload

from .._client.async_client import AsyncJobHandle
from .._client.default_client import default_async_client, default_client
from .._client.sync_client import JobHandle
from .._client.transaction import submit_in, submit_in_async
from .._errors import JobError
from .._handler.attempt import current_attempt
from .._handler.definition import Handler, Schedules, checked_defaults, declared_of
from .._handler.middleware import hooks_of
from .._protocol.ids import new_id
from .._protocol.options import JobDefaults, NewJob, Retry, SubmitOptions
from .._protocol.task_results import read_any_result, write_task_result
from .._protocol.task_settings import Delivery, task_settings
from .._values.durations import Duration
from .arguments import Arguments
from .celery_options import CeleryOptions, from_celery
from .celery_results import AsyncResult
from .compression import compressed, expanded
from .job_rules import SHARED_KEYS
from .on_commit import submit_on_commit
from .task_base import BaseEvents, TaskBase, base_for
from .wrapped_arguments import WrappedArguments, arguments_of

if TYPE_CHECKING:
    from typing_extensions import Unpack

logger = logging.getLogger("orrery")

A = ParamSpec("A")
R = TypeVar("R")


class TaskOptions(SubmitOptions, total=False):
    idempotency_key: str


_OPTIONS = frozenset(TaskOptions.__annotations__)
_INSTEAD_OF_CELERY = {
    "apply": "call the task, or use orrery.testing.TestNode(eager=True)",
    "AsyncResult": "use orrery.AsyncResult",
    "request": "call orrery.current_context()",
    "retry": 'raise orrery.JobError("…", retry_after="2m")',
}


class Submitter(Generic[A, R]):
    """Submits jobs of one task, with the options that `Task.options` was given."""

    def __init__(self, task: Task[A, R], options: TaskOptions) -> None:
        self._task = task
        self._options = options

    def delay(self, /, *args: A.args, **kwargs: A.kwargs) -> JobHandle[R]:
        """Submits a job that calls the function so, and returns when it is stored."""
        # Tests that were written for Celery rely on its `delay` calling `apply_async`. Anything
        # but a mock may be the application's own adapter, which calls `delay`.
        mocked: Any = self.__dict__.get("apply_async")
        if hasattr(mocked, "assert_called"):
            return cast("JobHandle[R]", mocked(args, kwargs))
        payload = self._task.payload(*args, **kwargs)
        self._warn_in_replay()
        return default_client().submit(self._task, payload, **self._options)

    async def delay_async(self, /, *args: A.args, **kwargs: A.kwargs) -> AsyncJobHandle[R]:
        """As `delay`, without blocking the event loop."""
        payload = self._task.payload(*args, **kwargs)
        self._warn_in_replay()
        return await default_async_client().submit(self._task, payload, **self._options)

    def delay_on_commit(self, /, *args: A.args, **kwargs: A.kwargs) -> None:
        """As `delay`, once Django's transaction has committed; at once, if there is none."""
        submit_on_commit(self._task, self._task.payload(*args, **kwargs), self._options)

    def apply_async(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **options: Unpack[CeleryOptions],
    ) -> AsyncResult[R]:
        """As `delay`, with the options and the result that it has in Celery."""
        return AsyncResult(self._with(options).delay(*_listed(args), **kwargs or {}))

    def apply_async_on_commit(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **options: Unpack[CeleryOptions],
    ) -> None:
        """As `delay_on_commit`, with the options of `apply_async`."""
        self._with(options).delay_on_commit(*_listed(args), **kwargs or {})

    def delay_in(self, connection: Any, /, *args: A.args, **kwargs: A.kwargs) -> str:
        """Submits the job in the connection's transaction, as `submit_in`, and returns its id."""
        payload = self._task.payload(*args, **kwargs)
        return submit_in(connection, self._task, payload, **self._for_sql())

    async def delay_in_async(self, connection: Any, /, *args: A.args, **kwargs: A.kwargs) -> str:
        """As `delay_in`, for the connections of `submit_in_async`."""
        payload = self._task.payload(*args, **kwargs)
        return await submit_in_async(connection, self._task, payload, **self._for_sql())

    def s(self, /, *args: A.args, **kwargs: A.kwargs) -> NewJob:
        """Describes the job for `group` or `submit_many`, without submitting it."""
        if "idempotency_key" in self._options:
            raise TypeError("a job of a group has no idempotency_key: use id or unique")
        payload = self._task.payload(*args, **kwargs)
        return cast(NewJob, {**self._options, "name": self._task, "payload": payload})

    def _with(self, options: CeleryOptions) -> Submitter[..., R]:
        return Submitter(self._task, cast(TaskOptions, {**self._options, **from_celery(options)}))

    def _for_sql(self) -> TaskOptions:
        """The ids that the database generates are no UUIDs."""
        has_key = self._options.keys() & {"id", "idempotency_key", *SHARED_KEYS}
        if task_settings.ids != "uuid" or has_key:
            return self._options
        return {**self._options, "id": new_id()}

    def _warn_in_replay(self) -> None:
        attempt = current_attempt.get()
        is_deduplicated = self._options.keys() & {"id", "unique", "idempotency_key"}
        if attempt is not None and attempt.is_repeating and not is_deduplicated:
            line = (
                f"{self._task.name} is submitted again each time that this job wakes: call .delay"
                " in a step, or use ctx.call"
            )
            attempt.explain(line)
            logger.warning("Job %s (%s): %s", attempt.data["jobId"], attempt.handler.name, line)


class Task(Handler[Any, R], Submitter[A, R], Generic[A, R]):
    """A function with the parameters `A` and a result `R` that can run as a job. Made by `task`."""

    _is_task = True
    _base: TaskBase | None = None

    def __init__(
        self, function: Callable[..., Any], name: str | None, declared: Mapping[str, Any]
    ) -> None:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"the task {function.__name__} has a yield, so a call wouldn't run it")
        if _is_method(function):
            raise TypeError(
                f"the task {function.__qualname__} is a method, but a job has no instance or class:"
                " make it a function, or a @staticmethod"
            )
        functools.update_wrapper(self, function, updated=())
        declared = dict(declared)
        base = declared.pop("base", None)
        Handler.__init__(self, function, name or _default_name(function), declared)
        Submitter.__init__(self, self, {})
        if base is not None:
            self._base = base_for(self, base)
            self._hooks = hooks_of([BaseEvents(self, self._base)])
            # Its hooks see which arguments were keywords.
            self._arguments: Arguments = WrappedArguments(function, self.name)
        _declared[self] = None

    def __repr__(self) -> str:
        return f"<Task {self.name}>"

    def __reduce__(self) -> str:
        """It is copied and pickled by its name, like a function."""
        return self.function.__qualname__

    if not TYPE_CHECKING:  # Type checkers would accept any attribute.

        def __getattr__(self, name: str) -> NoReturn:
            advice = f": {_INSTEAD_OF_CELERY[name]}" if name in _INSTEAD_OF_CELERY else ""
            raise AttributeError(f"a task has no attribute {name!r}{advice}")

    def __call__(self, /, *args: A.args, **kwargs: A.kwargs) -> R:
        return cast(R, self.function(*args, **kwargs))

    def options(self, **options: Unpack[TaskOptions]) -> Submitter[A, R]:
        """The options of the jobs, as in `send.options(delay="5m").delay(7)`."""
        if unknown := options.keys() - _OPTIONS:
            known = ", ".join(sorted(_OPTIONS))
            raise TypeError(f"{self.name}.options() has no option {min(unknown)}, only {known}")
        return Submitter(self, options)

    def payload(self, /, *args: A.args, **kwargs: A.kwargs) -> Any:
        """The payload of a job with these arguments, for `ctx.call` and the like."""
        return self._arguments.payload(args, kwargs)

    def read_payload(self, value: object) -> Any:
        return self._arguments.read(expanded(value))

    def read_result(self, value: object) -> R:
        return cast(R, read_any_result(value, self._result_shape))

    def run(self, ctx: Any, payload: Any) -> Any:
        if self._base is not None:
            self._base.before_start(ctx.job_id, *payload)
        return self.function(*payload[0], **payload[1])

    def listed_names(self, error: BaseException) -> list[str]:
        """A task that asks for a retry gets one, as with Celery's `self.retry`."""
        asks = isinstance(error, JobError) and error.retry_after is not None
        return list(self.declaration.get("retry", {}).get("on") or ())[:1] if asks else []

    def _write_payload(self, payload: object, what: str) -> object:
        return compressed(self._arguments.check(expanded(payload)))

    def _payload_of_one(self, value: object) -> object:
        return self._arguments.payload([value], {})

    def _write_result(self, result: object) -> object:
        if result is None:
            return self._no_result
        return write_task_result(result, self._result_shape, self.name)

    @functools.cached_property
    def _no_result(self) -> object:
        return write_task_result(None, self._result_shape, self.name)

    def _read_signature(self) -> None:
        self._arguments = arguments_of(self.function, self.name)


class AsyncTask(Task[A, R]):
    """A task that is written with `async def`."""

    async def __call__(self, /, *args: A.args, **kwargs: A.kwargs) -> R:  # type: ignore[override]
        return cast(R, await self.function(*args, **kwargs))

    # By these, `inspect.iscoroutinefunction`, and so frameworks and mocks, know to await it.
    __code__ = __call__.__code__
    __defaults__ = __kwdefaults__ = None


_declared: weakref.WeakKeyDictionary[Task[..., Any], None] = weakref.WeakKeyDictionary()


def declared_tasks() -> list[Task[..., Any]]:
    """All tasks of this process, wherever they are defined."""
    return list(_declared)


def _listed(args: Sequence[Any] | None) -> Sequence[Any]:
    """`("text")` lacks a comma, and would be passed letter by letter."""
    if args is not None and not isinstance(args, list | tuple):
        raise TypeError(f"args must be a list or a tuple, such as (7,), not {type(args).__name__}")
    return args or ()


def _is_method(function: Callable[..., Any]) -> bool:
    is_in_class = "." in _own_name(function)
    return is_in_class and next(iter(inspect.signature(function).parameters), "") in ("self", "cls")


def _own_name(function: Callable[..., Any]) -> str:
    """With the names of the classes around it."""
    return str(getattr(function, "__qualname__", "").rpartition("<locals>.")[2])


def _default_name(function: Callable[..., Any]) -> str:
    """A script's tasks have the same names as when it is imported."""
    module = function.__module__
    if module in ("__main__", "__mp_main__"):
        main = sys.modules[module]
        if main.__spec__ is not None:
            module = main.__spec__.name
        elif path := getattr(main, "__file__", None):
            module = Path(path).stem
    return f"{module}.{_own_name(function) or function.__name__}"


class _Decorator:
    def __init__(self, name: str | None, declared: Mapping[str, Any]) -> None:
        self._name = name
        self._declared = declared

    @overload
    def __call__(self, function: Callable[A, Coroutine[Any, Any, R]]) -> AsyncTask[A, R]: ...
    @overload
    def __call__(self, function: Callable[A, R]) -> Task[A, R]: ...
    def __call__(self, function: Callable[..., Any]) -> Task[..., Any]:
        kind = AsyncTask if inspect.iscoroutinefunction(function) else Task
        return kind(function, self._name, self._declared)


@overload
def task(name: Callable[A, Coroutine[Any, Any, R]], /) -> AsyncTask[A, R]: ...
@overload
def task(name: Callable[A, R], /) -> Task[A, R]: ...
@overload
def task(
    name: str | None = None,
    *,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Schedules | None = None,
    strict: bool | None = None,
    delivery: Delivery | None = None,
    base: type[TaskBase] | None = None,
    **defaults: Unpack[JobDefaults],
) -> _Decorator: ...
def task(
    name: str | Callable[..., Any] | None = None,
    *,
    queue: str | None = None,
    retry: Retry | None = None,
    timeout: Duration | None = None,
    grace: Duration | None = None,
    schedule: Schedules | None = None,
    strict: bool | None = None,
    delivery: Delivery | None = None,
    base: type[TaskBase] | None = None,
    **defaults: Unpack[JobDefaults],
) -> Task[..., Any] | _Decorator:
    """Makes a task of a function with any parameters, with `def` or `async def`.

    It can still be called, and `.delay(…)` submits a job that calls it in a worker. The arguments
    are those of `handler`, but the default name is `module.function`. `base` is a class with
    hooks for its jobs.
    """
    if callable(name):
        return cast("Task[..., Any]", _Decorator(None, {})(name))
    declared = declared_of(
        queue=queue,
        retry=retry,
        timeout=timeout,
        grace=grace,
        schedule=schedule,
        strict=strict,
        delivery=delivery,
        base=base,
        **checked_defaults(defaults, "task"),
    )
    return _Decorator(name, declared)
