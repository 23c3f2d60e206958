import assert from "node:assert/strict";
import { parentsText } from "../../flow/parents.ts";
import { decodeJob } from "../codec.ts";
import { forgetParent, purge } from "./purge.ts";
import { type AttemptRecord, JOB_STATES } from "../state.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../testing/samples.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";

const SECRET = "max.example";
const error = { name: "Error", message: SECRET, stack: SECRET };
const attempts: readonly AttemptRecord[] = [{
  number: 1,
  node: SECRET,
  startedAtMs: NOW_MS,
  finishedAtMs: NOW_MS,
  outcome: "error",
  error,
}];

/** A finished job with the secret in every field that can hold it. */
function telling(state: "completed" | "failed" | "cancelled") {
  const text = JSON.stringify(SECRET);
  const spec = specOf({
    name: SECRET,
    queue: SECRET,
    tags: [SECRET],
    concurrencyKey: SECRET,
    payload: text,
    traceId: SECRET,
    fingerprint: SECRET,
    scheduleId: SECRET,
    flowId: SECRET,
    parents: text,
  });
  return jobIn(state, { spec, attempts, error, result: text, checkpoint: text, run: 2 });
}

Deno.test("purge() leaves only an expired, empty row of a finished job", () => {
  for (const state of ["completed", "failed", "cancelled"] as const) {
    const { state: gone, carries, effects, reply } = purge(telling(state));
    const { head, index } = plainJobBehaviour().encode(gone);
    assert.ok(!JSON.stringify([head, index, carries, effects]).includes(SECRET));
    assert.deepEqual([index.expireAtMs, index.wakeAtMs, index.labels], [0, null, []]);
    assert.equal(reply?.kind, "done");
    const { createdAtMs } = gone;
    const stored = { id: contextOf().id, kind: "job", version: 2, shard: 0 as never, createdAtMs };
    assert.deepEqual(decodeJob({ ...stored, head, index, body: carries!.body! }), gone);
  }
});

Deno.test("purge() of an unfinished job is refused: cancel it first", () => {
  for (const state of JOB_STATES.filter((state) => jobIn(state).finishedAtMs === null)) {
    const job = jobIn(state);
    const { state: after, reply } = purge(job);
    assert.equal(after, job);
    assert.match(reply?.kind === "refused" ? reply.why : "", /cancel it first/);
  }
});

Deno.test("a purged job only answers that it is missing, and never changes (job.J17)", () => {
  const { state: gone } = purge(telling("failed"));
  for (const kind of ["retry", "run-now", "cancel", "start", "purge"] as const) {
    const step = plainJobBehaviour().receive(gone, { kind }, contextOf());
    assert.deepEqual([step.state, step.reply?.kind], [gone, "refused"]);
  }
});

Deno.test("forgetParent() removes one parent's result, and no digit of the others", () => {
  const parents = parentsText([
    { key: "a", end: "c", result: `"${SECRET}"`, error: null },
    { key: "b", end: "c", result: '{"id":1970670598291982290,"x":1e400}', error: null },
    { key: "c", end: "s", result: null, error: null },
  ]);
  const job = jobIn("completed", { spec: specOf({ parents }) });
  const { state, carries } = forgetParent(job, "a", contextOf());
  assert.equal(
    state.spec.parents,
    '{"a":{"state":"completed","omitted":true},' +
      '"b":{"state":"completed","result":{"id":1970670598291982290,"x":1e400}},' +
      '"c":{"state":"skipped"}}',
  );
  assert.ok(!carries!.body!.includes(SECRET));
  for (const key of ["c", "d", "toString"]) {
    assert.equal(forgetParent(job, key, contextOf()).state, job);
  }
});
