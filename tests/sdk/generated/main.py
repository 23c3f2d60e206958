"""Uses a generated client, and prints what generated_test.ts expects."""

import json
import os
import time
from datetime import datetime

import openapi_client as api

client = api.ApiClient(
    api.Configuration(host=os.environ["ORRERY_URL"], access_token=os.environ["ORRERY_KEY"])
)
jobs = api.JobsApi(client)


def show(*values: object) -> None:
    print(json.dumps(values))


def settled(payload: object) -> api.Job:
    """Submits a job, and returns it when it has ended or waits for a signal."""
    job = jobs.get_job(jobs.submit_job(api.JobRequest(name="declared", payload=payload)).id)
    while job.finished_at is None and not job.waiting_for:
        time.sleep(0.02)
        job = jobs.get_job(job.id)
    return job


request = api.JobRequest(
    name="declared",
    delay=api.NumberOrString("1h"),
    retry=api.RetryRequest.from_dict(
        {"attempts": 2, "base": 3e9, "max": "50d", "notOn": ["Fatal"], "inherit": True}
    ),
    metadata={"from": "test"},
    sla=api.JobRequestSla(),
    retention=api.JobRequestRetention(),
    unique=api.JobRequestUnique(key="one"),
)
job = jobs.get_job(jobs.submit_job(request).id)
show("delayed", job.state, job.retry.attempts, job.retry.base)
show("inherited", job.priority, job.tags, job.retry.on)
try:
    jobs.submit_job(request)
except api.ApiException as refusal:
    show("refused", refusal.data.status, refusal.data.id == job.id)
show("cancelled", jobs.cancel_job(job.id).state)

due = datetime.fromisoformat("2100-01-01T01:00:00.123+01:00")
request = api.JobRequest(name="declared", run_at=due)
job = jobs.get_job(jobs.submit_job(request, idempotency_key="once").id)
show("repeated", job.id == jobs.submit_job(request, idempotency_key="once").id)
show("due", round(job.run_at.timestamp() * 1000))
show("declared", job.queue, job.max_attempts, job.retention.completed)

for payload in json.loads(os.environ["PAYLOADS"]):
    job = settled(payload)
    show(job.state, job.payload, job.result)
job = settled("fail")
show(job.state, job.error.message)
show("waits", settled("wait").waiting_for[0].name)
show("listed", len(jobs.list_jobs(name="declared", limit=100).jobs))

leap_day = api.ScheduleRequest(cron="0 2 29 2 *", job=api.JobTemplateRequest(name="declared"))
schedule = api.SchedulesApi(client).put_schedule("leap", leap_day)
show("schedule", schedule.id, schedule.job.priority)
