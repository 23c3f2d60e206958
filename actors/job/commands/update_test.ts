import assert from "node:assert/strict";
import { handlerPolicy, withHandlerRules } from "../retry_policy.ts";
import { decodeJob, encodeSpec } from "../codec.ts";
import type { JobChanges } from "../spec.ts";
import { update } from "./update.ts";
import { start } from "../start.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../testing/samples.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const context = contextOf({ nextVersion: 7 });
const LATER_MS = NOW_MS + 5_000;

Deno.test("update() gives a job that has not begun a new time, as if it had been submitted with it", () => {
  for (const state of ["scheduled", "pending"] as const) {
    const later = update(jobIn(state), { runAtMs: LATER_MS }, context).state;
    assert.deepEqual(
      [later.state, later.runAtMs, later.spec.runAtMs],
      ["scheduled", LATER_MS, LATER_MS],
    );
    assert.equal(plainJobBehaviour().encode(later).index.wakeAtMs, LATER_MS);
    const now = update(jobIn(state), { runAtMs: NOW_MS - 1 }, context).state;
    assert.equal(now.state, "pending");
  }
});

Deno.test("update() moves the next attempt of a job that has begun, and keeps its requested time", () => {
  const job = jobIn("retrying", { startedAtMs: NOW_MS - 5 });
  const { state } = update(job, { runAtMs: LATER_MS }, context);
  assert.deepEqual(
    [state.state, state.runAtMs, state.spec.runAtMs],
    ["retrying", LATER_MS, job.spec.runAtMs],
  );
});

Deno.test("update() leaves a job that its handler has postponed scheduled", () => {
  const job = jobIn("scheduled", { startedAtMs: NOW_MS - 5 });
  const { state } = update(job, { runAtMs: LATER_MS }, context);
  assert.deepEqual([state.state, state.runAtMs], ["scheduled", LATER_MS]);
});

Deno.test("update() changes the given fields, commits them as the job's body, and moves the job to its new lane", () => {
  const changes: JobChanges = {
    priority: 7,
    queue: "mail",
    concurrencyKey: "eu",
    tags: ["a", "a"],
    timeoutMs: 9,
    payload: '{"n":2}',
    retry: { attempts: 5 },
  };
  const job = jobIn("pending", { spec: specOf({ payload: '{"n":1}', fingerprint: "f" }) });
  const { state, carries, reply } = update(job, changes, context);
  assert.equal(reply?.kind, "done");
  const { retry, tags, ...rest } = changes;
  assert.deepEqual(state.spec, {
    ...job.spec,
    ...rest,
    tags: tags!.slice(1),
    retry: {
      ...job.spec.retry,
      ...retry,
      inherited: ["backoff", "base", "factor", "max", "jitter", "on", "notOn"],
    },
  });
  assert.equal(state.maxAttempts, 5);
  const { head, index } = plainJobBehaviour().encode(state);
  assert.deepEqual([index.lane, index.rank, index.tally], [
    "job/mail/eu",
    7,
    `mail/pending/${"0".repeat(3 + 7)}10`,
  ]);
  const stored = { kind: "job", version: 7, shard: 0 as never, head, index, id: context.id };
  const { createdAtMs } = job;
  assert.deepEqual(decodeJob({ ...stored, createdAtMs, body: carries!.body! }), state);
  assert.match(
    carries?.lines?.texts[0] ?? "",
    /payload changed; the previous payload was {"n":1}$/,
  );
});

Deno.test("update() of a job that runs or has ended is refused, with the remedy", () => {
  for (
    const [state, hint] of [["running", /wait for it to finish, or cancel/], [
      "failed",
      /retry/,
    ]] as const
  ) {
    const job = jobIn(state);
    const step = update(job, { priority: 1 }, context);
    assert.equal(step.state, job);
    assert.match(step.reply?.kind === "refused" ? step.reply.why : "", hint);
  }
});

Deno.test("update() that changes nothing writes nothing (job.J16)", () => {
  const first = jobIn("scheduled", { spec: specOf({ runAtMs: NOW_MS + 60_000 }) });
  const job = update(first, { retry: { attempts: 3 } }, context).state;
  const same = {
    runAtMs: job.runAtMs,
    priority: 0,
    retry: { attempts: 3 },
    tags: [],
    expiry: null,
  };
  for (const changes of [{}, same]) assert.equal(update(job, changes, context).state, job);
});

Deno.test("update() of the retries counts past attempts, and leaves at least one", () => {
  const job = jobIn("retrying", { counted: 5, maxAttempts: 6, startedAtMs: NOW_MS }); // Retried by hand after 3.
  assert.equal(update(job, { retry: { attempts: 4 } }, context).state.maxAttempts, 7);
  const { reply } = update(job, { retry: { attempts: 2 } }, context);
  assert.match(reply?.kind === "refused" ? reply.why : "", /the job has already had 2 attempts/);
});

Deno.test("update() of a retry rule makes it the job's own, even with its handler's value", () => {
  const rules = { attempts: 9 };
  const job = jobIn("pending", { spec: specOf({ retry: handlerPolicy(rules) }), maxAttempts: 9 });
  for (const attempts of [5, 3, 9]) {
    const { state } = update(job, { retry: { attempts } }, context);
    const later = withHandlerRules(state, { attempts: 20, base: 7 });
    assert.deepEqual([later.maxAttempts, later.spec.retry.baseMs], [attempts, 7]);
  }
});

Deno.test("update() of one bound of the delays moves the other where they would cross", () => {
  const delaysOf = (retry: JobChanges["retry"]) => {
    const { baseMs, maxMs } = update(jobIn("pending"), { retry: retry! }, context).state.spec.retry;
    return [baseMs, maxMs];
  };
  assert.deepEqual(delaysOf({ baseMs: 7_200_000 }), [7_200_000, 7_200_000]);
  assert.deepEqual(delaysOf({ maxMs: 500 }), [500, 500]);
});

Deno.test("update() adds deadlines for the new times, and removes an expiry", () => {
  const spec = specOf({ expiry: { afterMs: 10 } });
  const later = update(jobIn("pending", { spec }), { runAtMs: LATER_MS }, context);
  assert.match(`${later.carries?.inserts?.map(({ id }) => id)}`, /^job-1@deadline-\w+$/);
  const lasting = update(jobIn("pending", { spec }), { expiry: null }, context);
  assert.equal(lasting.state.spec.expiry, undefined);
  assert.equal(lasting.carries?.inserts, undefined);
  const fresh = update(jobIn("pending"), { expiry: { atMs: LATER_MS } }, context);
  assert.deepEqual(fresh.state.spec.expiry, { atMs: LATER_MS });
});

Deno.test("update() refuses a time at which the job has expired, and takes it with another expiry", () => {
  const job = jobIn("scheduled", { spec: specOf({ expiry: { atMs: NOW_MS + 10 } }) });
  const { state, reply } = update(job, { runAtMs: LATER_MS }, context);
  assert.equal(state, job);
  assert.match(reply?.kind === "refused" ? reply.why : "", /expires at .* change expires too/);
  const lasting = update(job, { runAtMs: LATER_MS, expiry: { atMs: LATER_MS + 1 } }, context);
  assert.equal(lasting.state.runAtMs, LATER_MS);
});

Deno.test("a start under way does not run a job that was postponed, or moved to another queue (job.J15)", () => {
  const slot = { lane: "job/default" };
  const putOff = update(jobIn("pending"), { runAtMs: LATER_MS }, context).state;
  const moved = update(jobIn("pending"), { queue: "mail" }, context).state;
  for (const job of [putOff, moved]) {
    assert.equal(start(job, slot, context, PLAIN_TERMS).state, job);
  }
  assert.equal(start(moved, { lane: "job/mail" }, context, PLAIN_TERMS).state.state, "running");
});

Deno.test("update() lets a job without a handler be woken at its new time, and keeps one that waits for its key", () => {
  const wakes = (waiting: "handler" | "key") => {
    const { state } = update(jobIn("pending", { waiting }), { runAtMs: LATER_MS }, context);
    return plainJobBehaviour().encode(state).index.wakeAtMs;
  };
  assert.deepEqual([wakes("handler"), wakes("key")], [LATER_MS, null]);
});

Deno.test("update() of a schedule's job keeps its nominal time", () => {
  const job = jobIn("pending", { spec: specOf({ scheduleId: "nightly" }) });
  const { spec } = update(job, { runAtMs: LATER_MS }, context).state;
  assert.equal(spec.nominalAtMs, NOW_MS);
  assert.equal(encodeSpec({ spec, createdAtMs: 0 }).includes("nightly"), true);
});
