"""`import orrery.celery` and the URL move an application. Each case needs a new interpreter."""

import os
import secrets
import subprocess
import sys
from pathlib import Path

import pytest
from broker_site import ORRERY, PATIENCE, REDIS, client

GUIDE = Path(__file__).parents[4] / "docs" / "migrating/celery.md"
NEW_APP = "from celery import Celery\napp = Celery()\n"
EARLIER = "app.conf.broker_transport = 'orrery.celery:Transport'\n"
SEND = """
with app.connection() as connection:
    result = app.send_task("add", queue=QUEUE, connection=connection)
    print(connection.transport.driver_type, result.id)
"""


def send(settings: str, **variables: str) -> subprocess.CompletedProcess[str]:
    code = settings + SEND.replace("QUEUE", repr(secrets.token_hex(4)))
    return subprocess.run(
        [sys.executable, "-c", code],
        env=os.environ | variables,
        capture_output=True,
        text=True,
        timeout=PATIENCE,
        check=False,
    )


def broker_of(settings: str, **variables: str) -> str:
    sent = send(settings, **variables)
    assert sent.returncode == 0, sent.stderr
    driver, task_id = sent.stdout.split()
    assert len(list(client.jobs(tag=task_id))) == (driver == "orrery")
    return driver


@pytest.mark.parametrize(
    ("override", "broker"), [("", "orrery"), ("memory://", "memory"), (REDIS, "redis")]
)
def test_the_url_chooses_the_broker_of_the_guides_example(override: str, broker: str) -> None:
    example = GUIDE.read_text().split("```python\n")[1].split("```")[0]
    settings = NEW_APP + example.replace("http://127.0.0.1:8080", ORRERY)
    assert broker_of(settings, CELERY_BROKER_URL=override) == broker


def test_an_application_that_cannot_be_edited() -> None:
    variables = {"CELERY_CONFIG_MODULE": "orrery.celery", "CELERY_BROKER_URL": ORRERY}
    assert broker_of(NEW_APP, **variables) == "orrery"


def test_broker_transport_still_moves_an_application() -> None:
    assert broker_of(NEW_APP + EARLIER, CELERY_BROKER_URL=ORRERY) == "orrery"


@pytest.mark.parametrize("url", ["memory://", REDIS.replace("//", "//:secret@")])
def test_broker_transport_with_the_url_of_another_broker(url: str) -> None:
    printed = send(NEW_APP + EARLIER, CELERY_BROKER_URL=url).stderr
    assert f"begins with {url.split(':')[0]}://, but broker_transport still names" in printed
    assert "secret" not in printed
