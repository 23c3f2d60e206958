import json
from typing import Any

from orrery._protocol.outbox import Outbox, Report


def sent(reports: list[Report]) -> list[Any]:
    return [json.loads(report.encoded) for report in reports]


def test_a_retry_keeps_its_number_and_place_and_delays_only_its_attempt() -> None:
    outbox = Outbox()
    outbox.add(Report("a", {"kind": "log", "lines": ["one"]}))
    first = outbox.take(0)
    outbox.put_back(first, not_before=5)
    outbox.add(Report("a", {"kind": "log", "lines": ["two"]}))
    outbox.add(Report("b", {"kind": "completed"}))
    assert [report.token for report in outbox.take(1)] == ["b"]
    assert outbox.seconds_until_retry(1) == 4
    assert outbox.take(5) == []
    again = [(report["seq"], report["lines"]) for report in sent(outbox.take(5, repeats=True))]
    assert again == [(1, ["one"]), (3, ["two"])]
    outbox.add(Report("a", {"kind": "completed"}))
    assert outbox.take(6) == []
    outbox.end_repeats(first)
    assert [report.token for report in outbox.take(6)] == ["a"]


def test_an_outage_keeps_only_the_latest_lines_and_progress() -> None:
    outbox = Outbox()
    for number in range(10_000):
        outbox.add(Report("a", {"kind": "log", "lines": [str(number)]}))
        outbox.add(Report("a", {"kind": "progress", "percent": number / 100}))
    *logs, progress = sent(outbox.take(0))
    assert [line for log in logs for line in log["lines"]] == list(map(str, range(8_000, 10_000)))
    assert progress["percent"] == 99.99


def test_the_steps_that_have_begun_only_go_with_other_reports_and_before_the_end() -> None:
    outbox = Outbox(lambda token: Report(token, {"kind": "begun"}))
    assert outbox.take(0) == []
    outbox.add(Report("a", {"kind": "status", "value": "1"}))
    outbox.put_back(outbox.take(0))
    outbox.add(Report("a", {"kind": "status", "value": "2"}))
    outbox.add(Report("a", {"kind": "failed"}, is_end=True))
    kinds = [(report["seq"], report["kind"]) for report in sent(outbox.take(0))]
    assert kinds == [(3, "status"), (4, "begun"), (5, "failed")]


def test_a_request_stays_under_a_mebibyte() -> None:
    outbox = Outbox()
    for token in "abcde":
        outbox.add(Report(token, {"kind": "completed", "result": "x" * 250_000}))
    assert [len(outbox.take(0)) for _ in range(3)] == [3, 2, 0]
