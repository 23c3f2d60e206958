import assert from "node:assert/strict";
import { purgedResponseSchema } from "./job_responses.ts";
import { jobResponseSchema } from "./job_view.ts";
import { setup } from "../testing/setup.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";

async function withJob(request: Readonly<Record<string, unknown>> = {}) {
  const test = setup();
  await test.ask("POST /job", { body: { name: "mail", delay: "1h", ...request } });
  return test;
}

Deno.test("PATCH /job/{id} changes what is named and answers the job", async () => {
  const { ask, clock } = await withJob({ timeout: "5s", expires: "1m", concurrencyKey: "k" });
  const { expires, ...before } = jobResponseSchema.parse((await ask("GET /job/job-1")).json);
  assert.equal(expires, 60_000);
  const body = {
    payload: { to: "x" },
    priority: 9,
    queue: "slow",
    tags: ["eu"],
    delay: "2h",
    retry: { attempts: 7 },
    timeout: null,
    expires: null,
    concurrencyKey: null,
  };
  const answer = await ask("PATCH /job/job-1", { body });
  assert.equal(answer.status, 200, answer.text);
  const job = jobResponseSchema.parse(answer.json);
  const runAt = new Date(clock.wallMs() + 7_200_000).toISOString();
  assert.deepEqual(job, {
    ...before,
    payload: { to: "x" },
    priority: 9,
    queue: "slow",
    tags: ["eu"],
    runAt,
    timeout: null,
    expiresAt: null,
    concurrencyKey: null,
    version: before.version + 1,
    maxAttempts: 7,
    // The rules that weren't named stay its handler's.
    retry: {
      ...before.retry,
      attempts: 7,
      inherit: ["backoff", "base", "factor", "max", "jitter", "on", "notOn"],
    },
  });
  const same = await ask("PATCH /job/job-1", { body: {} });
  assert.deepEqual(same.json, answer.json);
});

Deno.test("PATCH /job/{id} is refused with what is wrong, and changes nothing", async () => {
  const { ask, jobs } = await withJob();
  const cases: [unknown, number, string][] = [
    [{ name: "other" }, 400, "name"],
    [{ delivery: "at-most-once" }, 400, "delivery"],
    [{ priority: 10 }, 400, "priority"],
    [{ retry: { attempts: 0 } }, 400, "retry.attempts"],
    [{ runAt: "2027-01-01T00:00:00Z", delay: 5 }, 400, "delay"],
    [{ runAt: "2027-01-01T00:00:00Z", expires: "2026-01-01T00:00:00Z" }, 400, "expires"],
    [{ payload: "x".repeat(VALUE_BYTES_MAX) }, 413, "payload"],
    [[], 400, ""],
  ];
  const { version } = jobs.records.get("job-1")!;
  for (const [body, status, path] of cases) {
    const answer = await ask("PATCH /job/job-1", { body });
    assert.equal(answer.status, status, answer.text);
    assert.ok(answer.text.includes(`"path":"${path}"`), answer.text);
  }
  assert.equal(jobs.records.get("job-1")?.version, version);
  assert.equal((await ask("PATCH /job/nope", { body: {} })).status, 404);
});

Deno.test("PATCH /job/{id} of one that runs or is over answers 409 with what to do", async () => {
  const { ask, jobs } = await withJob();
  for (const [state, hint] of [["running", /cancel it/], ["completed", /retry it/]] as const) {
    jobs.change("job-1", { state, finishedAtMs: state === "running" ? null : 1 });
    const { status, json } = await ask("PATCH /job/job-1", { body: { priority: 1 } });
    assert.deepEqual([status, json.state], [409, state]);
    assert.match(String(json.detail), hint);
  }
});

Deno.test("POST /job/{id}/purge deletes what is over, and nothing else; DELETE goes on refusing it", async () => {
  const { ask } = await withJob();
  assert.equal((await ask("POST /job/job-1/purge")).status, 409);
  await ask("DELETE /job/job-1");
  assert.equal((await ask("DELETE /job/job-1?purge=true")).status, 409);
  const purged = await ask("POST /job/job-1/purge");
  assert.deepEqual([purged.status, purgedResponseSchema.parse(purged.json)], [200, {
    id: "job-1",
  }]);
  assert.equal((await ask("GET /job/job-1")).status, 404);
  assert.equal((await ask("POST /job/job-1/purge")).status, 404);
});

Deno.test("POST /job/{id}/retry runs a completed job again only from the start", async () => {
  const { ask, jobs } = await withJob();
  jobs.change("job-1", { state: "completed", finishedAtMs: 1 });
  assert.equal((await ask("POST /job/job-1/retry")).status, 409);
  const again = await ask("POST /job/job-1/retry", { body: { fromStart: true, payload: 2 } });
  assert.deepEqual([again.status, again.json.state, again.json.payload], [200, "pending", 2]);
});

Deno.test("POST /jobs/retry and /purge by filter leave completed and open jobs alone unless told", async () => {
  const { ask, jobs } = setup();
  for (const state of ["completed", "failed", "scheduled"] as const) {
    await ask("POST /job", { body: { name: "mail", id: state } });
    jobs.change(state, { state, finishedAtMs: state === "scheduled" ? null : 1 });
  }
  const act = async (command: string, body: Readonly<Record<string, unknown>>) => {
    const { json } = await ask(`POST /jobs/${command}`, { body });
    return [json.matched, json.done, json.refused];
  };
  assert.deepEqual(await act("retry", { name: "mail" }), [3, 1, 2]);
  assert.deepEqual(await act("retry", { state: "completed", fromStart: true }), [1, 1, 0]);
  jobs.change("failed", { state: "failed", finishedAtMs: 1 });
  assert.deepEqual(await act("purge", { name: "mail" }), [3, 1, 2]);
  assert.deepEqual([...jobs.records.keys()], ["completed", "scheduled"]);
  assert.equal((await ask("POST /jobs/purge", { body: {} })).status, 400);
  assert.equal(
    (await ask("POST /jobs/cancel", { body: { all: true, fromStart: true } })).status,
    400,
  );
});

Deno.test("expires is a duration or a time; a schedule's job takes a duration alone", async () => {
  const { ask, clock } = setup();
  const submit = (body: Readonly<Record<string, unknown>>) =>
    ask("POST /job", { body: { name: "mail", ...body } });
  const { json } = await submit({ delay: 1_000, expires: "10s" });
  assert.equal(json.expiresAt, new Date(clock.wallMs() + 11_000).toISOString());
  const at = "2027-03-01T00:00:00.000Z";
  assert.equal((await submit({ expires: at })).json.expiresAt, at);
  assert.equal((await submit({})).json.expiresAt, null);
  for (const expires of [0, "soon", "", null, "2027-02-30T00:00:00Z", -5]) {
    const refused = await submit({ expires });
    assert.equal(refused.status, 400, String(expires));
    assert.match(refused.text, /duration of at least 1 ms, like \\"10m\\"/);
  }
  const cron = "0 2 * * *";
  const schedule = (expires: string) =>
    ask("POST /schedule", { body: { cron, job: { name: "mail", expires } } });
  assert.equal((await schedule(at)).status, 400);
  const made = await schedule("10m");
  assert.equal((made.json.job as { expires: number }).expires, 600_000);
  assert.equal((await submit({ schedule: { cron }, expires: at })).status, 400);
});
