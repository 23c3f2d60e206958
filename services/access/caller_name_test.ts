import assert from "node:assert/strict";
import { flowActorId } from "../../actors/flow/ids.ts";
import { setup } from "../../gateway/testing/setup.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { RateLimiter } from "../rates/rate_limiter_driver.ts";
import { hashOfKey, KeyRing } from "../keys/key_ring.ts";

function signedSetup() {
  const keys = new KeyRing([{
    name: "ci",
    sha256: hashOfKey("ci"),
    scopes: ["read", "write"],
    namespaces: ["q"],
    expiresMs: null,
    rate: null,
  }]);
  const security = { keys, limiter: new RateLimiter({ clock: new VirtualClock() }) };
  return { ...setup({ security }), headers: { authorization: "Bearer ci" } };
}

const job = { name: "mail", queue: "q" };

Deno.test("jobs, schedules and flows know who submitted them", async () => {
  const { ask, jobs, schedules, headers } = signedSetup();
  const made = await ask("POST /job", { headers, body: { ...job, id: "a" } });
  assert.deepEqual([made.json.submitter, made.json.cancelledBy], ["ci", null]);
  await ask("POST /jobs", { headers, body: [{ ...job, id: "b" }] });
  assert.equal(jobs.records.get("b")?.job.spec.submitter, "ci");
  await ask("PUT /schedule/s", { headers, body: { every: "1h", job } });
  assert.equal(schedules.records.get("s")?.schedule.spec.job.submitter, "ci");
  const open = setup();
  await open.ask("POST /job", { body: { ...job, id: "a" } });
  assert.ok(!("submitter" in open.jobs.records.get("a")!.job.spec), "nobody was asked");
});

Deno.test("flows are told who cancels and retries them, and tell their jobs", async () => {
  const { ask, flowSystem, headers } = signedSetup();
  await ask("POST /flow", { headers, body: { id: "f", jobs: [{ job }] } });
  await flowSystem.ref("flow", flowActorId("f")).ask({ kind: "wake" });
  assert.equal((await ask("DELETE /flow/f", { headers })).status, 202);
  assert.deepEqual(flowSystem.effects.at(-1), { kind: "cancel", jobIds: ["f/mail"], by: "ci" });
  const looked = { kind: "looked", run: 1, ends: [{ node: 0, end: "x" }], gathered: [] };
  await flowSystem.ref("flow", flowActorId("f")).ask(looked);
  assert.equal((await ask("POST /flow/f/retry", { headers })).status, 200);
  const retry = { kind: "retry", run: 2, node: 0, jobId: "f/mail", parents: "", by: "ci" };
  assert.deepEqual(flowSystem.effects.find((one) => (one as typeof retry).kind === "retry"), retry);
});
