"""A handler that calls a function of the test instead of the real one."""

import inspect
from collections.abc import Callable
from typing import Any
lazy from unittest.mock import NonCallableMock

from .._handler.definition import Handler
from .._tasks.task import Task


class StandIn(Handler[Any, Any]):
    def __init__(
        self, name: str, real: Handler[Any, Any] | None, function: Callable[..., Any]
    ) -> None:
        super().__init__(self.run, name, {})
        self.is_async = inspect.iscoroutinefunction(function)
        self.declaration = self.declaration if real is None else real.declaration
        self._real = real
        self._function = function

    def read_payload(self, value: object) -> Any:
        return value if self._real is None else self._real.read_payload(value)

    def _delivery_for(self, retry: object = None) -> str | None:
        return None if self._real is None else self._real._delivery_for(retry)

    def _write_result(self, result: object) -> object:
        if isinstance(result, NonCallableMock):
            return None  # The test has set no `return_value`.
        return result if self._real is None else self._real._write_result(result)

    def run(self, ctx: Any, payload: Any) -> Any:
        if isinstance(self._real, Task):
            args, kwargs = self._real._arguments_in(ctx, payload)
            return self._function(*args, **kwargs)
        return self._function(payload)
