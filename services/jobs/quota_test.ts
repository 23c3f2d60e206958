import assert from "node:assert/strict";
import { plainFlowBehaviour } from "../../actors/flow/testing/wiring.ts";
import { JOB_KIND } from "../../actors/job/codec.ts";
import { NOW_MS, specOf } from "../../actors/job/testing/samples.ts";
import { Quotas } from "../../actors/job/quota/quotas_driver.ts";
import { uniqueKeyBehaviour } from "../../actors/unique/behaviour.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { IdMaker } from "../../runtime/ids.ts";
import { BufferedFeed } from "../events/buffered_feed.ts";
import { createFlowService } from "../flows/flow_service.ts";
import { createJobService } from "./job_service.ts";
import { submitOne } from "./submit/lists.ts";
import type { JobNaming } from "./service.ts";
import { plainJobBehaviour } from "../../actors/job/testing/wiring.ts";
import { PLAIN_FLOWS, PLAIN_JOBS, plainQueueCache } from "../testing/wiring.ts";

const LARGE = JSON.stringify("x".repeat(250_000));
const FULL = { name: "Refused", reason: "storage-full" };

/** A namespace `team` of 1 MiB, which holds four large payloads. */
function setup() {
  const system = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(uniqueKeyBehaviour)
    .host(plainFlowBehaviour);
  const quotas = new Quotas({
    clock: { monotonicMs: () => system.nowMs },
    storage: [{ namespace: "team", mib: 1 }],
    tallies: () => system.tallies(JOB_KIND),
  });
  const ids = new IdMaker((count) => new Uint8Array(count));
  const deps = { system, clock: system.clock, ids, quotas };
  const feed = new BufferedFeed({ boot: "boot-1" });
  const queues = plainQueueCache();
  const jobs = createJobService({ ...PLAIN_JOBS, ...deps, feed, queues, handlers: () => [] });
  const submit = async (naming: JobNaming, payload = LARGE, queue = "team") =>
    (await submitOne(jobs, {
      spec: specOf({ queue, payload, fingerprint: "f", runAtMs: NOW_MS + 60_000 }),
      naming,
    })).kind;
  const fill = async (count: number) => {
    for (let at = 0; at < count; at++) await submit({ kind: "generated" });
  };
  return { system, jobs, flows: createFlowService({ ...PLAIN_FLOWS, ...deps }), submit, fill };
}

Deno.test("a full quota refuses only the submissions that add a job", async () => {
  const { submit } = setup();
  const debounce = { mode: "debounce", key: "k", waitMs: 5_000, maxWaitMs: null } as const;
  const unique = { mode: "unique", key: "k", windowMs: null, onConflict: "keep" } as const;
  const repeated: [JobNaming, string][] = [
    [{ kind: "idempotent", key: "k" }, "replayed"],
    [{ kind: "own", id: "mine" }, "taken"],
    [{ kind: "gated", gate: debounce }, "merged"],
    [{ kind: "gated", gate: unique }, "kept"],
  ];
  for (const [naming, again] of repeated) {
    // Repetitions take no room from the jobs that follow.
    assert.deepEqual([await submit(naming), await submit(naming)], ["accepted", again]);
  }
  for (const [naming, again] of repeated) assert.equal(await submit(naming), again);
  await assert.rejects(submit({ kind: "idempotent", key: "other" }), FULL);
  await assert.rejects(submit({ kind: "own", id: "other" }), FULL);
  await assert.rejects(submit({ kind: "gated", gate: { ...debounce, key: "other" } }), FULL);
});

Deno.test("a full quota replays a flow, and refuses a new one", async () => {
  const { flows, fill } = setup();
  const job = specOf({ queue: "team", payload: LARGE });
  const plan = {
    nodes: [{ key: "a", edges: [], job, runAtMs: null, delayMs: 0 }],
    onFailure: "fail",
    callback: null,
    retention: job.retention,
    traceId: null,
    fingerprint: "f",
  } as const;
  assert.equal((await flows.create(plan, { kind: "idempotent", key: "k" })).kind, "accepted");
  await fill(3);
  assert.equal((await flows.create(plan, { kind: "idempotent", key: "k" })).kind, "replayed");
  await assert.rejects(flows.create(plan, { kind: "idempotent", key: "other" }), FULL);
});

Deno.test("a full quota refuses changes, retries, moves and debounces that make it fuller", async () => {
  const { jobs, submit, fill } = setup();
  const gate = { mode: "debounce", key: "k", waitMs: 5_000, maxWaitMs: null } as const;
  for (const id of ["a", "b", "cancelled"]) await submit({ kind: "own", id }, "1");
  await submit({ kind: "gated", gate }, "1");
  await submit({ kind: "own", id: "outside" }, LARGE, "other");
  await jobs.command("cancelled", "cancel");
  await fill(3);
  assert.equal((await jobs.update("a", { payload: LARGE })).kind, "done");
  await assert.rejects(jobs.update("b", { payload: LARGE }), FULL);
  await assert.rejects(jobs.update("outside", { queue: "team.eu" }), FULL);
  await assert.rejects(jobs.command("cancelled", "retry", { payload: LARGE }), FULL);
  await assert.rejects(submit({ kind: "gated", gate }), FULL);
  for (
    const changes of [{ queue: "team.eu" }, { payload: "2" }, { queue: "other", payload: LARGE }]
  ) {
    assert.equal((await jobs.update("a", changes)).kind, "done");
  }
  assert.equal((await jobs.command("cancelled", "retry")).kind, "done");
  assert.equal((await jobs.update("nobody", { payload: LARGE })).kind, "missing");
});

Deno.test("a quota counts the bytes of text outside ASCII, also after the store has counted", async () => {
  const { system, submit } = setup();
  const payload = JSON.stringify("漢".repeat(80_000));
  for (let at = 0; at < 5; at++) {
    await submit({ kind: "generated" }, payload);
    system.nowMs += 1_000;
  }
  await assert.rejects(submit({ kind: "generated" }, payload), FULL);
});
