import assert from "node:assert/strict";
import { decodeFlow, readFlowJob } from "../../actors/flow/codec.ts";
import { flowActorId } from "../../actors/flow/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { RateLimiter } from "../rates/rate_limiter_driver.ts";
import { setup, type TestRequest } from "../../gateway/testing/setup.ts";
import { hashOfKey, type KeyEntry, KeyRing } from "../keys/key_ring.ts";

const entry = (name: string, more: Partial<KeyEntry> = {}): KeyEntry => ({
  name,
  sha256: hashOfKey(name),
  scopes: ["read", "write"],
  namespaces: null,
  expiresMs: null,
  rate: null,
  ...more,
});

function guarded(limits: Partial<KeyEntry>) {
  const keys = new KeyRing([entry("root"), entry("ci", limits)]);
  const test = setup({
    security: { keys, limiter: new RateLimiter({ clock: new VirtualClock() }) },
  });
  const as = (key: string, request: string, { body }: TestRequest = {}) =>
    test.ask(request, {
      headers: { authorization: `Bearer ${key}` },
      ...(body !== undefined && { body }),
    });
  return { ...test, as };
}

Deno.test("a key that is limited to handlers has no other job run, by whatever way (access.KL1)", async () => {
  const { as, jobs } = guarded({ handlers: ["mail"] });
  const web = { name: "web" };
  const every = { every: "1h" };
  await as("root", "POST /job", { body: { ...web, id: "w", delay: "1h" } });
  await as("root", "PUT /schedule/s", { body: { ...every, job: web } });
  await as("root", "POST /flow", { body: { id: "f", jobs: [{ job: web }] } });
  const requests: [string, unknown, number][] = [
    ["POST /job", web, 403],
    ["POST /job", { ...web, schedule: every }, 403],
    ["PUT /schedule/t", { ...every, job: web }, 403],
    ["POST /schedule/s/trigger", undefined, 403],
    ["POST /schedule/s/resume", undefined, 403],
    ["POST /flow", { jobs: [{ job: { name: "mail" } }], callback: web }, 403],
    ["POST /flow/f/retry", undefined, 403],
    ["POST /job/w/run", undefined, 403],
    ["POST /jobs/retry", { all: true }, 403],
    ["POST /jobs/retry", { name: "web" }, 403],
    ["POST /jobs/retry", { name: "mail" }, 200],
    ["POST /job", { name: "mail" }, 202],
    ["PUT /schedule/t", { ...every, job: { name: "mail" } }, 201],
    ["GET /job/w", undefined, 200],
    ["DELETE /job/w", undefined, 200],
    ["POST /job/w/retry", undefined, 403],
  ];
  for (const [request, body, status] of requests) {
    const answer = await as("ci", request, body === undefined ? {} : { body });
    assert.equal(answer.status, status, `${request} ${JSON.stringify(body)}: ${answer.text}`);
  }
  const bulk = await as("ci", "POST /jobs", { body: [web, { name: "mail", id: "m" }] });
  assert.deepEqual([bulk.json.accepted, bulk.json.rejected], [1, 1]);
  assert.equal(jobs.records.get("w")?.job.state, "cancelled");
});

Deno.test("jobs, schedules and flows that name no queue go to the key's own", async () => {
  const { as, jobs, schedules } = guarded({ queue: "billing", namespaces: ["billing"] });
  const job = { name: "mail" };
  await as("ci", "POST /job", { body: { ...job, id: "a" } });
  await as("ci", "POST /job", { body: { ...job, id: "b", queue: "billing.eu" } });
  await as("ci", "POST /jobs", { body: [{ ...job, id: "c" }] });
  assert.deepEqual(["a", "b", "c"].map((id) => jobs.records.get(id)?.job.spec.queue), [
    ...["billing", "billing.eu", "billing"],
  ]);
  await as("ci", "PUT /schedule/s", { body: { every: "1h", job } });
  await as("ci", "POST /job", { body: { ...job, id: "t", schedule: { every: "1h" } } });
  for (const id of ["s", "t"]) {
    assert.equal(schedules.records.get(id)?.schedule.spec.job.queue, "billing");
  }
  assert.equal((await as("ci", "POST /flow", { body: { jobs: [{ job }] } })).status, 202);
});

Deno.test("whatever a limited key has made knows what it is held to (access.KL2)", async () => {
  const { as, jobs, schedules, flowSystem } = guarded({ waitingMax: 3, namespaces: ["billing"] });
  const job = { name: "mail", queue: "billing" };
  await as("ci", "POST /job", { body: { ...job, id: "a" } });
  await as("ci", "POST /jobs", { body: [{ ...job, id: "b" }] });
  await as("ci", "PUT /schedule/s", { body: { every: "1h", job } });
  await as("ci", "POST /flow", { body: { id: "f", jobs: [{ job }], callback: job } });
  await as("root", "POST /job", { body: { ...job, id: "free" } });
  const limits = { handlers: null, waitingMax: 3 };
  const { nodes, callback } = decodeFlow((await flowSystem.read(flowActorId("f")))!).spec;
  const made = [
    ...["a", "b"].map((id) => jobs.records.get(id)?.job.spec),
    schedules.records.get("s")?.schedule.spec.job,
    ...[nodes[0]!.job, callback!].map((one) => readFlowJob(one, { createdAtMs: 0, nowMs: 0 })),
  ];
  for (const spec of made) {
    assert.deepEqual([spec?.limits, spec?.namespaces], [limits, ["billing"]]);
  }
  assert.equal(jobs.records.get("free")?.job.spec.limits, undefined);
});

Deno.test("a key that is limited to handlers runs only their jobs in bulk (access.KL1)", async () => {
  const { as } = guarded({ handlers: ["mail"] });
  const statuses = [];
  for (const body of [{ all: true }, { name: "web" }, { name: "mail" }]) {
    statuses.push((await as("ci", "POST /jobs/run", { body })).status);
  }
  assert.deepEqual(statuses, [403, 403, 200]);
});
