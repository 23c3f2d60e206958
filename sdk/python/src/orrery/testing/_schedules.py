"""Keeps the schedules that a test stores. Their rules aren't read: only a trigger fires them."""

from collections.abc import Callable, Mapping
from typing import Any

from .._protocol.ids import new_id
from .._tasks.job_rules import Refusal
from .._values.json_text import to_text
from ._frozen import check_job
from ._lists import refuse_item
from ._requests import not_modelled, read_body
from ._stored_job import StoredJob


class Schedules:
    def __init__(self) -> None:
        self._by_id: dict[str, dict[str, Any]] = {}
        self._last_runs: dict[str, StoredJob] = {}

    def trigger(self, schedule_id: str, submit: Callable[[str], StoredJob]) -> StoredJob:
        schedule = self.find(schedule_id)
        overlap = schedule.get("overlap", "skip")
        last = self._last_runs.get(schedule_id)
        is_open = last is not None and last.state not in ("completed", "failed", "cancelled")
        if last and is_open and overlap not in ("allow", "skip-unstarted"):
            why = (
                f'its run {last.id} has not finished, and overlap "{overlap}" allows one at a time'
            )
            raise Refusal(409, why)
        run = self._last_runs[schedule_id] = submit(to_text(schedule["job"], "the job"))
        return run

    def find(self, schedule_id: str) -> dict[str, Any]:
        if schedule_id not in self._by_id:
            raise Refusal(404, f"the test node has no schedule {schedule_id}")
        return self._by_id[schedule_id]

    def page(self, query: Mapping[str, str]) -> dict[str, Any]:
        found = [one for one in reversed(self._by_id.values()) if _matches(one, query)]
        return {"schedules": found, "cursor": None}

    def answer(self, method: str, path: list[str], body: dict[str, Any]) -> dict[str, Any]:
        """`path` has the parts after `/schedule`."""
        match [method, *path]:
            case ["POST"]:
                if body.get("id") in self._by_id:
                    raise Refusal(409, f"a schedule with the id {body['id']} exists", "id")
                return self._put(body.get("id") or new_id(), body)
            case ["PUT", schedule_id]:
                return self._put(schedule_id, body)
            case ["GET", schedule_id]:
                return self.find(schedule_id)
            case ["DELETE", schedule_id]:
                return self._by_id.pop(self.find(schedule_id)["id"]) | {"state": "deleted"}
            case ["POST", schedule_id, "pause" | "resume" as action]:
                state = "paused" if action == "pause" else "active"
                self.find(schedule_id).update(state=state, pauseNote=body.get("note"))
                return self.find(schedule_id)
        raise not_modelled(f"{method} /schedule/{'/'.join(path)}")

    def _put(self, schedule_id: str, body: dict[str, Any]) -> dict[str, Any]:
        if "flow" in body:
            raise not_modelled("flows")
        if len(body.keys() & {"cron", "every", "rrule"}) != 1 or "name" not in body.get("job", ()):
            raise Refusal(400, "a schedule needs one of cron, every and rrule, and a job's name")
        request, payload = read_body(to_text(body["job"], "the job"))
        check_job(request, payload or "null")
        refuse_item(request, "a schedule")
        before = self._by_id.get(schedule_id, {})
        self._by_id[schedule_id] = body | {
            "id": schedule_id,
            "job": {"queue": "default", "tags": [], **body["job"]},
            "state": before.get("state", "active"),
            "pauseNote": before.get("pauseNote"),
        }
        return self._by_id[schedule_id]


def _matches(schedule: Mapping[str, Any], query: Mapping[str, str]) -> bool:
    fields = {**schedule["job"], **schedule}
    return any(query.get("search", "") in fields[key] for key in ("id", "name")) and all(
        query[key] == fields[key] for key in query.keys() & {"state", "name", "queue"}
    )
