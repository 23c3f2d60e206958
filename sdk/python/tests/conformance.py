"""The program that tests/sdk/conformance/ drives. With the setting `async`, it uses asyncio."""

import asyncio
import contextlib
import ctypes
import inspect
import json
import os
import signal
import sys
import time
from collections.abc import Awaitable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import orrery

Action = dict[str, Any]
AnyContext = orrery.Context | orrery.AsyncContext

said: set[tuple[str, str]] = set()
workers: list[orrery.Worker] = []


def write(line: object) -> None:
    data = json.dumps(line).encode() + b"\n"
    while data:
        data = data[os.write(1, data) :]


def say(ctx: AnyContext, text: str) -> None:
    said.add((ctx.job_id, text))
    who = {"jobId": ctx.job_id, "attempt": ctx.attempt, "fence": ctx.fence}
    write({"event": "say", "text": text, **who})


def options_of(fields: Action) -> Any:
    options: Action = {
        name: fields[name] for name in ("id", "queue", "priority", "key") if name in fields
    }
    if "delayMs" in fields:
        options["delay"] = timedelta(milliseconds=fields["delayMs"])
    if "uniqueKey" in fields:
        options["unique"] = {"key": fields["uniqueKey"]}
    if "sends" in fields:
        options["signal"] = fields["sends"]
    if "idempotencyKey" in fields:
        options["idempotency_key"] = fields["idempotencyKey"]
    if "collect" in fields:
        rule = options["collect"] = fields["collect"] and dict(fields["collect"])
        if rule and "waitMs" in rule:
            rule["wait"] = timedelta(milliseconds=rule.pop("waitMs"))
    return options


def step_options_of(action: Action) -> dict[str, Any]:
    options = {"key": action.get("key"), "keep_late_result": action.get("keepLate")}
    if undo := action.get("undo"):
        options["undo"] = undo | {"payload": lambda _: undo["payload"]}
    if "timeoutMs" in action:
        options["timeout"] = timedelta(milliseconds=action["timeoutMs"])
    if "attempts" in action:
        attempts, on = action["attempts"], action.get("on", [])
        options["retry"] = {"attempts": attempts, "on": on, "backoff": "fixed", "base": "50ms"}
    return options


def due(ctx: AnyContext, actions: list[Action]) -> list[Action]:
    is_resumed = any(one.get("fresh") for one in actions) and ctx.last_checkpoint is not None
    return [
        action
        for action in actions
        if action.get("attempt", ctx.attempt) == ctx.attempt
        and not (action.get("fresh") and is_resumed)
    ]


def chunks_of(action: Action) -> list[Any]:
    value = object() if action.get("invalid") else action["value"]
    chunk = action["value"] * action["times"] if "times" in action else value
    return [chunk] * int(action.get("count", 1))


def perform_plain(ctx: AnyContext, action: Action) -> list[Any]:
    """The actions that are the same with and without asyncio."""
    match action["op"]:
        case "value":
            return [action["value"]]
        case "repeat":
            return [action["text"] * action["times"]]
        case "context":
            return [
                {
                    "jobId": ctx.job_id,
                    "attempt": ctx.attempt,
                    "idempotencyKey": ctx.idempotency_key,
                    "fence": ctx.fence,
                    "scheduledForMs": round(ctx.scheduled_for.timestamp() * 1000),
                    "lastCheckpoint": ctx.last_checkpoint,
                    "parents": ctx.parents,
                }
            ]
        case "current":
            step = ctx.current_step()
            return [{"idempotencyKey": step.idempotency_key, "cursor": step.cursor}]
        case "say":
            say(ctx, action["text"])
        case "log":
            ctx.log(action["text"])
        case "progress":
            ctx.progress(action["percent"])
        case "status":
            ctx.status(action["value"])
        case "concurrencyKey":
            return [ctx.concurrency_key or ""]
        case "job":
            facts = {"queue": ctx.queue, "tags": list(ctx.tags), "metadata": dict(ctx.metadata)}
            return [{**facts, "createdAtMs": round(ctx.created_at.timestamp() * 1000)}]
        case "pause":
            workers[0].pause()
        case "resume":
            workers[0].resume()
        case "setConcurrency":
            workers[0].set_concurrency(action["concurrency"])
        case "compute":
            # Calls through PyDLL keep the interpreter's lock, as one long sorted() does.
            ctypes.PyDLL(None).poll(None, 0, action["ms"])
        case "crash":
            os.kill(os.getpid(), signal.SIGKILL)
        case "postpone":
            ctx.postpone(timedelta(milliseconds=action["ms"]), pause=action.get("pause"))
        case "fail":
            after = action.get("retryAfterMs")
            raise orrery.JobError(
                action["message"],
                name=action["name"],
                retryable=action.get("retryable", True),
                retry_after=None if after is None else timedelta(milliseconds=after),
            )
        case unknown:
            raise ValueError(f"unknown action {unknown}")
    return []


def start_wait(ctx: AnyContext, action: Action) -> Any:
    """A `Pending`, or with asyncio a coroutine."""

    def method(name: str) -> Any:
        return getattr(ctx, f"start_{name}" if isinstance(ctx, orrery.Context) else name)

    options = options_of(action) | ({"name": action["as"]} if "as" in action else {})
    if "cancelAfterMs" in action:
        options["sla"] = {"cancel_after": timedelta(milliseconds=action["cancelAfterMs"])}
    match action["kind"]:
        case "signal":
            if "timeoutMs" in action:
                options["timeout"] = timedelta(milliseconds=action["timeoutMs"])
            options["keyless_signals"] = action.get("keylessSignals", False)
            return method("wait_for")(action["signal"], **options)
        case "call":
            options["detached"] = action.get("detached", False)
            options["undo"] = action.get("undo")
            return method("call")(action["name"], action["payload"], **options)
        case "each":
            options["concurrency"] = action.get("concurrency", 100)
            if "maxFailures" in action:
                options["max_failures"] = action["maxFailures"]
            return method("call_each")(action["name"], iter(action["items"]), **options)
    if "untilMs" in action:
        until = datetime.fromtimestamp(action["untilMs"] / 1000, UTC)
        return method("sleep")(until, **options)
    return method("sleep")(timedelta(milliseconds=action["ms"]), **options)


def given_by(action: Action, value: Any, children: list[orrery.Child[Any]]) -> Any:
    match action["kind"]:
        case "signal":
            return {"body": value}
        case "each":
            results = [child.error.name if child.error else child.result() for child in children]
            given = {"total": value.total, "failed": value.failed, "results": results}
            if "maxFailures" in action:
                indexes = [child.index for child in children if child.skipped]
                given.update(completed=value.completed, skipped=value.skipped, indexes=indexes)
            return given
    return "slept" if action["kind"] == "sleep" else value


def end_wait(action: Action, pending: orrery.Pending[Any]) -> Any:
    try:
        value = pending.result()
    except orrery.SignalTimeoutError:
        return "timed out"
    return given_by(action, value, list(value) if action["kind"] == "each" else [])


async def end_wait_async(action: Action, wait: Awaitable[Any]) -> Any:
    try:
        value = await wait
    except orrery.SignalTimeoutError:
        return "timed out"
    return given_by(action, value, [one async for one in value] if action["kind"] == "each" else [])


def task_for(ctx: orrery.AsyncContext, action: Action) -> asyncio.Task[Any]:
    return asyncio.create_task(end_wait_async(action, asyncio.create_task(start_wait(ctx, action))))


def described(error: Exception) -> object:
    return {"name": getattr(error, "name", type(error).__name__), "message": str(error)}


def values_of(outcomes: list[Any]) -> list[Any]:
    for outcome in outcomes:
        if isinstance(outcome, BaseException):
            raise outcome
    return outcomes


def perform(ctx: orrery.Context, actions: list[Action]) -> list[Any]:
    values: list[Any] = []
    for action in due(ctx, actions):
        match action["op"]:
            case "checkpoint":
                ctx.checkpoint(action["value"], keep_late=action.get("keepLate", False))
            case "cursor":
                ctx.current_step().save_cursor(action["value"])
            case "emit":
                for chunk in chunks_of(action):
                    ctx.emit(chunk)
            case "sleep":
                try:
                    ctx.pause(action["ms"] / 1000)
                except orrery.Stopped:
                    say(ctx, "stopped")
                    raise
            case "hear":
                while (ctx.job_id, action["text"]) not in said:
                    time.sleep(0.005)
            case "ignore":
                time.sleep(action["ms"] / 1000)
            case "submit":
                values.append(ctx.submit(action["name"], action["payload"], **options_of(action)))
            case "step":
                options = step_options_of(action)
                values.append(ctx.step(action["name"], perform, ctx, action["do"], **options))
            case "try":
                try:
                    values.append(perform(ctx, action["do"]))
                except BaseException:
                    values.append("caught")
            case "patched":
                values.append(ctx.patched(action["name"]))
                perform(ctx, action.get("do" if values[-1] else "else", []))
            case "rethrow":
                try:
                    values.append(perform(ctx, action["do"]))
                except Exception:
                    perform(ctx, action["catch"])
                    raise
            case "parallel" | "settled":
                with ThreadPoolExecutor(len(action["branches"])) as threads:
                    futures = [threads.submit(perform, ctx, one) for one in action["branches"]]
                values.append([future.result() for future in futures])
            case "inTurn":
                outcomes: list[Any] = []
                for branch in action["branches"]:
                    try:
                        outcomes.append(perform(ctx, branch))
                    except Exception as error:
                        outcomes.append(error)
                values.append(values_of(outcomes))
            case "wait":
                values.append(end_wait(action, start_wait(ctx, action)))
            case "start":
                start_wait(ctx, action)
            case "all":
                started = [start_wait(ctx, one) for one in action["of"]]
                values.append(list(map(end_wait, action["of"], started, strict=True)))
            case "race":
                started = [start_wait(ctx, one) for one in action["of"]]
                winner = ctx.first(*started)
                values.append(end_wait(action["of"][started.index(winner)], winner))
            case "beside":
                pending = start_wait(ctx, action["of"][0])
                values.append([*perform(ctx, action["do"]), end_wait(action["of"][0], pending)])
            case "rescue":
                try:
                    values.append(perform(ctx, action["do"]))
                except Exception as error:
                    values.append(described(error))
            case "finally":
                try:
                    values.append(perform(ctx, action["do"]))
                finally:
                    ctx.log(action["text"])
            case _:
                values += perform_plain(ctx, action)
    return values


async def perform_async(ctx: orrery.AsyncContext, actions: list[Action]) -> list[Any]:
    values: list[Any] = []
    for action in due(ctx, actions):
        match action["op"]:
            case "checkpoint":
                await ctx.checkpoint(action["value"], keep_late=action.get("keepLate", False))
            case "cursor":
                await ctx.current_step().save_cursor(action["value"])
            case "emit":
                for chunk in chunks_of(action):
                    emitted = ctx.emit(chunk)
                    if action.get("awaited", True):
                        await emitted
            case "sleep":
                try:
                    await asyncio.sleep(action["ms"] / 1000)
                except asyncio.CancelledError:
                    say(ctx, "stopped")
                    raise
            case "hear":
                while (ctx.job_id, action["text"]) not in said:
                    await asyncio.sleep(0.005)
            case "ignore":
                until = time.monotonic() + action["ms"] / 1000
                while time.monotonic() < until:
                    with contextlib.suppress(asyncio.CancelledError):
                        await asyncio.sleep(until - time.monotonic())
            case "submit":
                options = options_of(action)
                values.append(await ctx.submit(action["name"], action["payload"], **options))
            case "step":
                name, options = action["name"], step_options_of(action)
                values.append(await ctx.step(name, perform_async, ctx, action["do"], **options))
            case "try":
                try:
                    values.append(await perform_async(ctx, action["do"]))
                except BaseException:
                    values.append("caught")
            case "patched":
                values.append(ctx.patched(action["name"]))
                await perform_async(ctx, action.get("do" if values[-1] else "else", []))
            case "rethrow":
                try:
                    values.append(await perform_async(ctx, action["do"]))
                except Exception:
                    await perform_async(ctx, action["catch"])
                    raise
            case "parallel" | "settled":
                branches = [perform_async(ctx, one) for one in action["branches"]]
                settles = action["op"] == "settled"
                values.append(values_of(await asyncio.gather(*branches, return_exceptions=settles)))
            case "inTurn":
                outcomes: list[Any] = []
                for branch in action["branches"]:
                    try:
                        outcomes.append(await perform_async(ctx, branch))
                    except Exception as error:
                        outcomes.append(error)
                values.append(values_of(outcomes))
            case "wait":
                values.append(await end_wait_async(action, start_wait(ctx, action)))
            case "start":
                task_for(ctx, action)
            case "all":
                values.append(await asyncio.gather(*[task_for(ctx, one) for one in action["of"]]))
            case "race":
                tasks = [task_for(ctx, one) for one in action["of"]]
                (winner,), losers = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
                for loser in losers:
                    loser.cancel()
                values.append(winner.result())
            case "beside":
                task = task_for(ctx, action["of"][0])
                values.append([*await perform_async(ctx, action["do"]), await task])
            case "rescue":
                try:
                    values.append(await perform_async(ctx, action["do"]))
                except Exception as error:
                    values.append(described(error))
            case "finally":
                try:
                    values.append(await perform_async(ctx, action["do"]))
                finally:
                    ctx.log(action["text"])
            case _:
                values += perform_plain(ctx, action)
    return values


def echo(ctx: orrery.Context, payload: Any) -> Any:
    return payload


async def echo_async(ctx: orrery.AsyncContext, payload: Any) -> Any:
    return payload


def script(ctx: orrery.Context, payload: Any) -> list[Any]:
    return perform(ctx, payload["do"])


async def script_async(ctx: orrery.AsyncContext, payload: Any) -> list[Any]:
    return await perform_async(ctx, payload["do"])


async def work(settings: dict[str, Any]) -> None:
    prefix, queue = settings["prefix"], settings["queues"][0]
    echoes: Any = echo_async if settings.get("async") else echo
    scripts: Any = script_async if settings.get("async") else script
    retry: orrery.Retry = {"attempts": 2, "backoff": "fixed", "base": "100ms"}
    strict: Any = not settings.get("notStrict")
    declared = orrery.handler(
        f"{prefix}declared", queue=queue, timeout="1s", retry=retry, strict=strict
    )
    handlers = [
        orrery.handler(f"{prefix}echo")(echoes),
        orrery.handler(f"{prefix}script", grace="1s")(scripts),
        declared(scripts),
        orrery.handler(f"{prefix}scheduled", queue=queue, schedule={"cron": "0 3 1 1 *"})(echoes),
    ]
    if settings.get("options"):
        with_options = orrery.handler(
            f"{prefix}options",
            queue=queue,
            priority=7,
            expires="1h",
            sla={"finish_within": "2h", "cancel_after": "3h"},
            delivery="at-most-once",
            tags=["declared"],
            retention={"failed": "5d"},
            concurrency_key="acme",
            metadata={"origin": "handler"},
            schedule={"cron": "0 3 1 1 *", "priority": 8, "metadata": {"origin": "schedule"}},
        )
        handlers.append(with_options(scripts))
    if settings.get("collect"):
        collects = orrery.handler(f"{prefix}collects", collect={"wait": "1h", "size": 3})
        handlers.append(collects(echoes))
    terminated = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, terminated.set)
    worker = orrery.Worker(
        handlers,
        url=settings.get("urls", settings["url"]),
        key=settings["key"],
        queues=settings["queues"],
        concurrency=settings["concurrency"],
        lease=timedelta(milliseconds=settings["leaseMs"]),
        stop_timeout=timedelta(milliseconds=settings["stopMs"]),
        defaults=settings.get("defaults"),
    )
    workers.append(worker)
    async with worker:
        write({"event": "ready"})
        await terminated.wait()
    os._exit(0)  # asyncio.run would wait for tasks that ignore their cancellation.


async def answer(client: orrery.Client | orrery.AsyncClient, call: Action) -> Any:
    async def done(value: Any) -> Any:
        return await value if inspect.isawaitable(value) else value

    match call["call"]:
        case "submit":
            return (await done(client.submit(call["name"], call["payload"], **options_of(call)))).id
        case "submitMany" | "submitManyIds":
            jobs: Any = [
                {"name": job["name"], "payload": job["payload"], **options_of(job)}
                for job in call["jobs"]
            ]
            outcomes = await done(client.submit_many(jobs))
            return [one.kind if call["call"] == "submitMany" else one.id for one in outcomes]
        case "together":
            calls = [outcome_of(client, one) for one in call["jobs"]]
            if isinstance(client, orrery.AsyncClient):
                return await asyncio.gather(*calls)
            with ThreadPoolExecutor(len(calls)) as threads:
                return list(threads.map(asyncio.run, calls))
        case "get":
            job = await done(client.job(call["id"]).get())
            return {"id": job.id, "name": job.name, "queue": job.queue, "state": job.state}
        case "result":
            return await done(client.job(call["id"]).result())
        case "logs":
            return await done(client.job(call["id"]).logs())
        case "signal":
            keys = {"idempotency_key": call.get("idempotencyKey"), "key": call.get("key")}
            await done(client.job(call["id"]).signal(call["name"], call["payload"], **keys))
        case "timeline":
            return await done(client.job(call["id"]).timeline())
        case "stream":
            stream = client.job(call["id"]).stream(after=call.get("after"))
            events = list(stream) if isinstance(stream, Iterator) else [one async for one in stream]
            return [asdict(one) | {"id": getattr(one, "event_id", None)} for one in events]
        case "cancel":
            await done(client.job(call["id"]).cancel())
        case "findUnique" | "cancelUnique" as name:
            ask = client.find_unique if name == "findUnique" else client.cancel_unique
            found = await done(ask(call["uniqueKey"]))
            return found and found.id
        case "getTenant" | "deleteTenant" as name:
            of_tenant = client.get_tenant if name == "getTenant" else client.delete_tenant
            return await done(of_tenant(call["tenant"], namespace=call.get("namespace")))
        case "putTenant":
            limits = call["limits"]
            limits["rate"]["per"] = timedelta(milliseconds=limits["rate"]["per"])
            key, namespace = call["tenant"], call.get("namespace")
            return await done(client.put_tenant(key, namespace=namespace, **limits))
        case "retry":
            await done(client.job(call["id"]).retry())
    return None


async def outcome_of(client: orrery.Client | orrery.AsyncClient, call: dict[str, Any]) -> object:
    try:
        return {"ok": await answer(client, call)}
    except orrery.RefusedError as error:
        return {"error": "refused", "status": error.status}
    except orrery.UnreachableError:
        return {"error": "unreachable"}
    except orrery.JobNotCompletedError as error:
        return {"error": "not-completed", "state": error.job.state}


async def serve_calls(settings: dict[str, Any]) -> None:
    if clock_file := settings.get("clockFile"):
        time.time = lambda: (time.time_ns() / 1e6 + int(Path(clock_file).read_text())) / 1_000
    kind = orrery.AsyncClient if settings.get("async") else orrery.Client
    client = kind(settings.get("urls", settings["url"]), settings["key"])
    for line in sys.stdin.buffer:
        write(await outcome_of(client, json.loads(line)))


if __name__ == "__main__":
    asyncio.run({"worker": work, "client": serve_calls}[sys.argv[1]](json.loads(sys.argv[2])))
