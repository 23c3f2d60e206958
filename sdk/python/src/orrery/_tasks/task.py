"""The `task` decorator: a handler that is an ordinary function, with `.delay`."""

# Of the overloads of the decorator, the first one that fits is meant.
# mypy: disable-error-code="overload-overlap"

from __future__ import annotations

import asyncio
import functools
import inspect
import re
import sys
from collections.abc import Callable, Coroutine, Mapping, Sequence
from pathlib import Path
from typing import (
    TYPE_CHECKING,
    Any,
    Concatenate,
    Generic,
    NoReturn,
    ParamSpec,
    TypeVar,
    Unpack,
    cast,
    overload,
)
from uuid import UUID

from .._client.async_client import AsyncJobHandle
from .._client.calls import Submitted
from .._client.default_client import default_async_client, default_client
from .._client.sync_client import JobHandle
from .._client.transaction import submit_in, submit_in_async
from .._errors import JobError, UnsendableError
from .._handler.attempt import current_attempt
from .._handler.context.base import value_bytes_max
from .._handler.definition import (
    Handler,
    Schedules,
    checked_defaults,
    declared_of,
    declared_tasks,
    failure_handler_name,
    note_task,
)
from .._handler.middleware import hooks_of
from .._protocol.ids import new_id
from .._protocol.options import JobDefaults, Named, Retry, SubmitOptions
from .._protocol.task_results import read_any_result, write_task_result
from .._protocol.task_settings import Delivery, task_settings
from .._upgrades import check_strict
from .._values.annotations import annotations_of, signature_of
from .._values.durations import Duration
from .advice import (
    INSTEAD_OF_ATTRIBUTE,
    check_task_name,
    refuse_celery_options,
    why_not_collected,
)
from .arguments import ArgumentError, Arguments
from .celery_options import CeleryOptions, SignatureOptions, from_celery, listed_args, without_links
from .celery_results import AsyncResult, result_of_delay
from .compression import compressed, expanded
from .expiry import is_checked, refuse_if_expired
from .inputs import CallWithInput, Inputs, has_input, refuse_if_revoked, without_input
from .job_rules import SHARED_KEYS
from .on_commit import submit_on_commit
from .signature import Incomplete, Signature
from .submissions import TaskCall, announced, announced_alone, warn_in_replay
from .task_base import BaseEvents, TaskBase, base_for
from .wrapped_arguments import WrappedArguments, arguments_of

A = ParamSpec("A")
B = ParamSpec("B")
R = TypeVar("R")


class TaskOptions(SubmitOptions, total=False):
    idempotency_key: str


_OPTIONS = frozenset(TaskOptions.__annotations__)
_CALLBACK_ID = re.compile(r".*/~callback(-\d+)?")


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
        return cast("JobHandle[R]", result_of_delay(self._submit(args, kwargs)))

    async def delay_async(self, /, *args: A.args, **kwargs: A.kwargs) -> AsyncJobHandle[R]:
        """As `delay`, without blocking the event loop."""
        payload = self._task.payload(*args, **kwargs)
        warn_in_replay(self._task.name, self._options)
        options = await self._in_thread(announced_alone, self._call(args, kwargs), self._options)
        return await default_async_client().submit(self._task, payload, **options)

    def delay_on_commit(self, /, *args: A.args, **kwargs: A.kwargs) -> None:
        """As `delay`, once Django's transaction has committed; at once, if there is none."""
        payload = self._task.payload(*args, **kwargs)
        submit_on_commit(self._task, payload, self._options, self._call(args, kwargs))

    def apply_async(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **options: Unpack[SignatureOptions],
    ) -> AsyncResult[R]:
        """As `delay`, with the options and the result that it has in Celery."""
        if options.get("link") or options.get("link_error"):
            return self.signature(args, kwargs, **options)._prepared((), {}, {})._submit_flow()
        return AsyncResult(
            self._with(without_links(options))._submit(listed_args(args), kwargs or {})
        )

    def apply_async_on_commit(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **options: Unpack[CeleryOptions],
    ) -> None:
        """As `delay_on_commit`, with the options of `apply_async`."""
        self._with(options).delay_on_commit(*listed_args(args), **kwargs or {})

    def delay_in(self, connection: Any, /, *args: A.args, **kwargs: A.kwargs) -> str:
        """Submits the job in the connection's transaction, as `submit_in`, and returns its id."""
        payload = self._task.payload(*args, **kwargs)
        options = announced(self._call(args, kwargs), self._for_sql())
        return submit_in(connection, self._task, payload, **options)

    async def delay_in_async(self, connection: Any, /, *args: A.args, **kwargs: A.kwargs) -> str:
        """As `delay_in`, for the connections of `submit_in_async`."""
        payload = self._task.payload(*args, **kwargs)
        options = await self._in_thread(announced, self._call(args, kwargs), self._for_sql())
        return await submit_in_async(connection, self._task, payload, **options)

    # With all arguments; without the result before it; without the three of an error callback.
    @overload
    def s(self, /, *args: A.args, **kwargs: A.kwargs) -> Signature[R]: ...
    @overload
    def s(
        self: Submitter[Concatenate[Any, B], R], /, *args: B.args, **kwargs: B.kwargs
    ) -> Signature[R]: ...
    @overload
    def s(
        self: Submitter[Concatenate[Any, Any, Any, B], R], /, *args: B.args, **kwargs: B.kwargs
    ) -> Signature[R]: ...
    def s(self, /, *args: Any, **kwargs: Any) -> Signature[R]:
        """Describes the job without submitting it. In a chain, it gets a result before these."""
        return self._signature(args, kwargs, immutable=False)

    def si(self, /, *args: A.args, **kwargs: A.kwargs) -> Signature[R]:
        """As `s`, for a job that takes no further arguments."""
        return self._signature(args, kwargs, immutable=True)

    def signature(
        self,
        args: Sequence[Any] | None = None,
        kwargs: Mapping[str, Any] | None = None,
        *,
        immutable: bool = False,
        **options: Unpack[SignatureOptions],
    ) -> Signature[R]:
        """As `s` or `si`, with the options of `apply_async`."""
        return self._signature(listed_args(args), kwargs or {}, immutable).set(**options)

    def _signature(
        self, args: Sequence[Any], kwargs: Mapping[str, Any], immutable: bool
    ) -> Signature[R]:
        if "idempotency_key" in self._options:
            raise TypeError("a job of a group has no idempotency_key: use id or unique")
        return Signature(self._task, self._call(args, kwargs), self._options, immutable)

    def _call(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> TaskCall:
        return TaskCall(self._task, args, kwargs)

    def _submit(self, args: Sequence[Any], kwargs: Mapping[str, Any]) -> JobHandle[R]:
        payload = self._task.payload(*args, **kwargs)
        warn_in_replay(self._task.name, self._options)
        options = announced_alone(self._call(args, kwargs), self._options)
        return default_client().submit(self._task, payload, **options)

    async def _in_thread(
        self, announce: Callable[[TaskCall, TaskOptions], Any], call: TaskCall, options: TaskOptions
    ) -> Any:
        """Hooks may block, as Django's queries do."""
        if not task_settings.on_submit:
            return announce(call, options)
        return await asyncio.to_thread(announce, call, options)

    def _with(self, options: Mapping[str, Any]) -> Submitter[..., R]:
        return Submitter(self._task, cast(TaskOptions, {**self._options, **from_celery(options)}))

    def _for_sql(self) -> TaskOptions:
        """The ids that the database generates are no UUIDs."""
        has_key = self._options.keys() & {"id", "idempotency_key", *SHARED_KEYS}
        if task_settings.ids != "uuid" or has_key:
            return self._options
        return {**self._options, "id": new_id()}


class Task(Handler[Any, R], Submitter[A, R], Generic[A, R]):
    """A function with the parameters `A` and a result `R` that can run as a job. Made by `task`."""

    _is_task = True
    _base: BaseEvents | None = None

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
        # That copies only `__annotate__`, so `get_type_hints` would find those of this class.
        self.__annotations__ = annotations_of(function)
        declared = dict(declared)
        base = declared.pop("base", None)
        Handler.__init__(self, function, name or _default_name(function), declared)
        Submitter.__init__(self, self, {})
        check_task_name(self.name, function)
        if base is not None:
            self._base = BaseEvents(self, base_for(self, base))
            self._hooks = hooks_of([self._base])
            # Its hooks see which arguments were keywords.
            self._arguments: Arguments = WrappedArguments(function, self.name)
        note_task(self)

    def __repr__(self) -> str:
        return f"<Task {self.name}>"

    def __reduce__(self) -> str:
        """It is copied and pickled by its name, like a function."""
        return self.function.__qualname__

    if not TYPE_CHECKING:  # Type checkers would accept any attribute.

        def __getattr__(self, name: str) -> NoReturn:
            advice = f": {INSTEAD_OF_ATTRIBUTE[name]}" if name in INSTEAD_OF_ATTRIBUTE else ""
            raise AttributeError(f"a task has no attribute {name!r}{advice}")

    def __call__(self, /, *args: A.args, **kwargs: A.kwargs) -> R:
        return cast(R, self.function(*args, **kwargs))

    def options(self, **options: Unpack[TaskOptions]) -> Submitter[A, R]:
        """The options of the jobs, as in `send.options(delay="5m").delay(7)`."""
        if unknown := options.keys() - _OPTIONS:
            known = ", ".join(sorted(_OPTIONS))
            raise TypeError(f"{self.name}.options() has no option {min(unknown)}, only {known}")
        return Submitter(self, options)

    def AsyncResult(self, id: str | UUID) -> AsyncResult[R]:
        """That of one of its jobs, whose result is read by its annotation."""
        return AsyncResult(JobHandle(default_client(), Submitted(str(id)), self))

    def payload(self, /, *args: A.args, **kwargs: A.kwargs) -> Any:
        """The payload of a job with these arguments, for `ctx.call` and the like."""
        return self._arguments.payload(args, kwargs)

    def read_payload(self, value: object) -> Any:
        if not has_input(value):
            return self._arguments.read(self._expanded(value))
        rest, input = without_input(value)
        call = CallWithInput(self._arguments.read_after(input["count"], expanded(rest)))
        call.input = input
        return call

    def read_result(self, value: object) -> R:
        return cast(R, read_any_result(value, self._result_shape))

    def run(self, ctx: Any, payload: Any) -> Any:
        if task_settings.canvas == "celery":
            refuse_if_revoked(ctx, payload)
        if self.is_async and self._may_ask_node(ctx, payload):
            return self._run_async(ctx, payload)
        args, kwargs = self._arguments_in(ctx, payload)
        if self._base is not None:
            self._base.before_start(ctx, args, kwargs)
        return self.function(*args, **kwargs)

    def listed_names(self, error: BaseException) -> list[str]:
        """A task that asks for a retry gets one, as with Celery's `self.retry`."""
        asks = isinstance(error, JobError) and error.retry_after is not None
        return list(self.declaration.get("retry", {}).get("on") or ())[:1] if asks else []

    async def _run_async(self, ctx: Any, payload: Any) -> Any:
        args, kwargs = await asyncio.to_thread(self._arguments_in, ctx, payload)
        return await self.function(*args, **kwargs)

    def _may_ask_node(self, ctx: Any, payload: Any) -> bool:
        return isinstance(payload, CallWithInput) or is_checked(ctx)

    def _arguments_in(self, ctx: Any, payload: Any) -> Any:
        """The `args` and `kwargs` of an attempt, from what `read_payload` has returned."""
        if is_checked(ctx):
            refuse_if_expired(ctx)
        if not isinstance(payload, CallWithInput):
            return payload
        inputs = Inputs(ctx, {one.name: one for one in declared_tasks()})
        first = inputs.arguments(payload.input, self._arguments.first_shape)
        return (*first, *payload[0][len(first) :]), payload[1]

    def _expanded(self, value: object) -> object:
        """A flow adds the field `flow` to its callback's payload, which a task needn't take."""
        if not isinstance(value, dict) or "flow" not in value:
            return expanded(value)
        attempt = current_attempt.get()
        if attempt is None or not _CALLBACK_ID.fullmatch(attempt.data["jobId"]):
            return expanded(value)
        own: Any = expanded({name: one for name, one in value.items() if name != "flow"})
        return {**own, "flow": value["flow"]} if self._arguments.takes("flow") else own

    def _write_payload(self, payload: object, what: str) -> object:
        if isinstance(payload, Incomplete):
            raise ArgumentError(payload.reason)
        if has_input(payload):
            return payload
        return compressed(self._arguments.check(expanded(payload)))

    def _write_item(self, item: object, what: str) -> object:
        raise UnsendableError(why_not_collected(f"the task {self.name}"))

    def _payload_of_one(self, value: object) -> object:
        return self._arguments.payload([value], {})

    def _write_result(self, result: object) -> object:
        if result is None:
            return self._no_result
        return write_task_result(result, self._result_shape, self.name, value_bytes_max())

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


def _is_method(function: Callable[..., Any]) -> bool:
    is_in_class = "." in _own_name(function)
    return is_in_class and next(iter(signature_of(function).parameters), "") in ("self", "cls")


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
        else:
            module = "main"  # Nodes refuse a name that begins with an underscore.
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
def task[**A, R](name: Callable[A, Coroutine[Any, Any, R]], /) -> AsyncTask[A, R]: ...
@overload
def task[**A, R](name: Callable[A, R], /) -> Task[A, R]: ...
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
    on_failure: str | Named | None = None,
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
    on_failure: str | Named | None = None,
    base: type[TaskBase] | None = None,
    **defaults: Unpack[JobDefaults],
) -> Task[..., Any] | _Decorator:
    """Makes a task of a function with any parameters, with `def` or `async def`.

    It can still be called, and `.delay(…)` submits a job that calls it in a worker. The arguments
    are those of `handler`, but the default name is `module.function`. `base` is a class with
    hooks for its jobs.
    """
    check_strict(strict)
    declared = declared_of(
        queue=queue,
        retry=retry,
        timeout=timeout,
        grace=grace,
        schedule=schedule,
        delivery=delivery,
        on_failure=failure_handler_name(on_failure),
        base=base,
        **defaults,
    )
    if "collect" in defaults:
        raise TypeError(why_not_collected("a task"))
    refuse_celery_options(defaults)
    checked_defaults(defaults, "task")
    if callable(name):
        return cast("Task[..., Any]", _Decorator(None, declared)(name))
    return _Decorator(name, declared)
