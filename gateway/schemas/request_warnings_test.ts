import assert from "node:assert/strict";
import { jobWarnings } from "./request_warnings.ts";
import { setup } from "../testing/setup.ts";
import { bulkResponseSchema, submitResponseSchema } from "../jobs/job_responses.ts";
import { jobResponseSchema } from "../jobs/job_view.ts";
import { flowResponseSchema } from "../flows/flow_responses.ts";
import { previewResponseSchema, scheduleResponseSchema } from "../schedules/schedule_responses.ts";

const SECONDS = 'timeout: 30 is 30 milliseconds; "30s" is 30 seconds';
const DAYS = 'retention.completed: 1 is 1 millisecond; "1d" is 1 day';
const JOB = { name: "mail", timeout: 30, retention: { completed: 1 } };
const PLAIN = { name: "mail", timeout: "30ms", retention: { completed: 1_000, failed: 0 } };

const SENDER = {};
const warningsOf = (job: unknown) => jobWarnings(job, SENDER);

Deno.test("jobWarnings() tells of numbers that hardly mean milliseconds, and of nothing else", () => {
  assert.deepEqual(jobWarnings(JOB, SENDER, "job."), [`job.${SECONDS}`, `job.${DAYS}`]);
  assert.deepEqual(warningsOf({ timeout: 99, retention: { failed: 999 } }).length, 2);
  for (const job of [PLAIN, {}, null, 7, { timeout: 100 }, { timeout: null, retention: null }]) {
    assert.deepEqual(warningsOf(job), []);
  }
  assert.match(warningsOf({ id: "./a" }).join(), /^id: \.\/a contains a/);
  for (const id of ["a/.b", "a../b", "a.b"]) assert.deepEqual(warningsOf({ id }), []);
});

Deno.test("a bare number is taken in milliseconds as ever, and whoever sent it is told once", async () => {
  const { ask, jobs } = setup();
  const made = await ask("POST /job", { body: { ...JOB, id: "./a" } });
  assert.equal(made.status, 202, made.text);
  const { warnings = [], id } = submitResponseSchema.parse(made.json);
  assert.deepEqual([id, warnings.slice(1)], ["./a", [SECONDS, DAYS]]);
  const spec = (await jobs.get("./a"))?.job.spec;
  assert.deepEqual([spec?.timeoutMs, spec?.retention.completedMs], [30, 1]);
  assert.equal("warnings" in (await ask("GET /job/.%2Fa")).json, false);
  assert.equal("warnings" in (await ask("POST /job", { body: PLAIN })).json, false);
  const headers = { prefer: "return=minimal" };
  const minimal = await ask("POST /job", { body: { name: "mail", timeout: 30 }, headers });
  assert.deepEqual(submitResponseSchema.parse(minimal.json).warnings, [SECONDS]);
});

Deno.test("a change of a job tells it too", async () => {
  const { ask } = setup();
  await ask("POST /job", { body: { name: "mail", id: "j", delay: "1h" } });
  const changed = await ask("PATCH /job/j", { body: { timeout: 30 } });
  assert.deepEqual(jobResponseSchema.parse(changed.json).warnings, [SECONDS]);
  assert.equal("warnings" in (await ask("PATCH /job/j", { body: { timeout: "1s" } })).json, false);
});

Deno.test("of many jobs each is told with its index, in both forms of the answer", async () => {
  const { ask, fetch } = setup();
  const jobs = [PLAIN, JOB, { ...JOB, priority: 99 }];
  const { jobs: told } = bulkResponseSchema.parse((await ask("POST /jobs", { body: jobs })).json);
  assert.deepEqual(told.map(({ index, warnings }) => [index, warnings]), [
    [0, undefined],
    [1, [SECONDS, DAYS]],
  ]);
  const ndjson = "application/x-ndjson";
  const streamed = await fetch("POST /jobs", {
    body: jobs.map((job) => JSON.stringify(job)).join("\n"),
    headers: { "content-type": ndjson, accept: ndjson },
  });
  const lines = (await streamed.text()).trim().split("\n").map((line) => JSON.parse(line));
  assert.deepEqual(lines.filter(({ warnings }) => warnings).map(({ index }) => index), [1]);
});

Deno.test("schedules, their previews and flows tell it of their jobs", async () => {
  const { ask } = setup();
  const [schedule, told] = [{ every: "1h", job: JOB }, [`job.${SECONDS}`, `job.${DAYS}`]];
  for (const request of ["PUT /schedule/a", "PUT /schedule/a", "POST /schedule"] as const) {
    const answer = await ask(request, { body: schedule });
    assert.deepEqual(scheduleResponseSchema.parse(answer.json).warnings, told, request);
  }
  const ofJob = await ask("POST /job", { body: { ...JOB, schedule: { every: "1h" } } });
  assert.deepEqual(scheduleResponseSchema.parse(ofJob.json).warnings, [SECONDS, DAYS]);
  const zoned = { ...schedule, timezone: "EST" };
  const preview = await ask("POST /schedule/preview", { body: zoned });
  const [zone = "", ...others] = previewResponseSchema.parse(preview.json).warnings ?? [];
  assert.match(zone, /^timezone: /);
  assert.deepEqual(others, told);
  assert.equal("warnings" in (await ask("GET /schedule/a")).json, false);
  const jobs = [{ job: { name: "mail" } }, { key: "b", job: { name: "mail", timeout: 30 } }];
  const flow = await ask("POST /flow", { body: { jobs, callback: { name: "x", timeout: 30 } } });
  assert.deepEqual(flowResponseSchema.parse(flow.json).warnings, [
    `jobs[1].job.${SECONDS}`,
    `callback.${SECONDS}`,
  ]);
  const ofFlow = await ask("PUT /schedule/f", { body: { every: "1h", flow: { jobs } } });
  const { warnings = [] } = scheduleResponseSchema.parse(ofFlow.json);
  assert.deepEqual(warnings, [`flow.jobs[1].job.${SECONDS}`]);
});

Deno.test("delays in seconds, and a number of attempts in retry.max, are told too", () => {
  const [delay, wait, max] = warningsOf({ delay: 60, debounce: { wait: 5 }, retry: { max: 5 } });
  assert.equal(delay, 'delay: 60 is 60 milliseconds; "60s" is 60 seconds');
  assert.match(wait!, /^debounce\.wait: 5 is 5 milliseconds/);
  assert.match(max!, /^retry\.max: 5 is 5 milliseconds.*their number is retry\.attempts$/);
  assert.deepEqual(warningsOf({ delay: 0, retry: { max: "5ms", attempts: 5 } }), []);
});

Deno.test("a number that is round only as seconds gets a warning, and usual milliseconds don't", async () => {
  const jobOf = (span: unknown) => ({
    ...{ delay: span, timeout: span, expires: span, sla: { startWithin: span } },
    ...{ unique: { window: span }, schedule: { every: span } },
  });
  for (const span of [120, 300, 1_800, 3_600, 7_200, 86_400, 604_800]) {
    assert.equal(warningsOf(jobOf(span)).length, 6, String(span));
  }
  for (const span of [0, 100, 250, 500, 1_500, 3_000, 4_260, 60_000, 180_000, 3_600_000, "300ms"]) {
    assert.deepEqual(warningsOf(jobOf(span)), []);
  }
  assert.deepEqual(warningsOf({ debounce: { wait: 300 }, retry: { base: 300 } }), []);
  assert.match(warningsOf({ retention: { failed: 86_400 } }).join(), /"86400s"/);
  const { json } = await setup().ask("POST /schedule", { body: { every: 3_600, job: PLAIN } });
  assert.deepEqual(json["warnings"], ['every: 3600 is 3600 milliseconds; "3600s" is 3600 seconds']);
});

Deno.test("round milliseconds from Go's typed durations get no warning", async () => {
  const { ask } = setup();
  const job = { name: "mail", timeout: 300 };
  for (
    const [request, body] of [
      ["POST /job", job],
      ["POST /job", { ...job, schedule: { every: 3_600 } }],
      ["POST /jobs", [job]],
      ["POST /jobs/batch", { submissions: [{ job }] }],
      ["POST /flow", { jobs: [{ job }] }],
      ["PUT /schedule/a", { every: 3_600, job }],
      ["POST /schedule/preview", { every: 3_600, job }],
    ] as const
  ) {
    for (const agent of ["curl/8", "orrery-go/0.10.0"]) {
      const { text } = await ask(request, { body, headers: { "user-agent": agent } });
      assert.equal(text.includes("milliseconds"), agent === "curl/8", text);
    }
  }
});
