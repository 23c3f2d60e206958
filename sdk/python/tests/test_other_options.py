"""What the decorators answer to the options of other systems."""

from typing import Any

import pytest

import orrery


@pytest.mark.parametrize("decorator", [orrery.handler, orrery.task])
@pytest.mark.parametrize(
    ("option", "advice"),
    [
        ("retries", 'did you mean retry={"attempts": …}? It counts the first run too.'),
        ("cron", 'did you mean schedule={"cron": …}?'),
        ("concurrency", "`orrery queue NAME --concurrency 5`"),
        ("on_error", "name another handler in on_failure"),
        ("removeOnComplete", 'retention={"completed": …}'),
        ("start_to_close_timeout", "did you mean timeout?"),
        ("execution_timeout", 'sla={"cancel_after": …}'),
        ("task_queue", "did you mean queue?"),
        ("start_delay", "delay or run_at"),
        ("autoretry_for", 'retry={"on": '),
        ("time_limit", "timeout"),
    ],
)
def test_an_option_is_answered_with_ours(decorator: Any, option: str, advice: str) -> None:
    with pytest.raises(TypeError, match=f"unexpected keyword argument '{option}'") as raised:
        decorator(**{option: 1})
    line = str(raised.value).splitlines()[1]
    assert line.startswith(f"  {option}: ")
    assert advice in line


@pytest.mark.parametrize("decorator", [orrery.handler, orrery.task])
def test_all_options_are_answered_at_once(decorator: Any) -> None:
    with pytest.raises(TypeError) as raised:
        decorator(max_retries=3, cron="0 2 * * *", queue="mail")
    lines = [line for line in str(raised.value).splitlines() if line.startswith("  ")]
    assert sorted(line.split(":")[0].strip() for line in lines) == ["cron", "max_retries"]
