import assert from "node:assert/strict";
import { LOG_LINE_CHARS_MAX } from "../attempt/attempt.ts";
import { encodeSpec } from "../codec.ts";
import { retry } from "./retry.ts";
import { start } from "../start.ts";
import { decodeBody } from "../stored/body.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../testing/samples.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const context = contextOf();

Deno.test("retry() by its flow gives it its parents' present results", () => {
  const failed = jobIn("failed", { spec: specOf({ parents: "{}" }) });
  const { state, carries } = retry(failed, context, { parents: '{"a":1}' });
  assert.equal(state.spec.parents, '{"a":1}');
  assert.equal(decodeBody(carries!.body!, failed.createdAtMs).parents, '{"a":1}');
  assert.equal(retry(failed, context).carries, undefined);
});

Deno.test("retry() gives a new budget from now and keeps history and checkpoint", () => {
  const attempts = [{
    number: 3,
    node: "a",
    startedAtMs: NOW_MS - 9,
    finishedAtMs: NOW_MS - 8,
    outcome: "error" as const,
    error: null,
  }];
  const failed = jobIn("failed", { lost: 2, attempts, checkpoint: "5", progress: 80 });
  const { state } = retry(failed, context);
  assert.deepEqual(state, {
    ...failed,
    state: "pending",
    runAtMs: NOW_MS,
    maxAttempts: 6,
    lost: 0,
    finishedAtMs: null,
    error: null,
    progress: null,
  });
});

Deno.test("retry() with another payload commits it, and logs the previous one", () => {
  const failed = jobIn("failed", { spec: specOf({ payload: '{"n":1}' }) });
  const { state, carries } = retry(failed, context, { payload: '{"n":2}' });
  assert.deepEqual([state.state, state.spec.payload], ["pending", '{"n":2}']);
  assert.deepEqual(carries, {
    body: encodeSpec(state),
    lines: {
      stream: "log",
      texts: [
        '2027-01-15T08:00:00.000Z payload edited for a retry; the previous payload was {"n":1}',
      ],
    },
  });
  assert.equal(retry(failed, context, { payload: '{"n":1}' }).carries, undefined);
  assert.equal(retry(jobIn("completed"), context, { payload: "2" }).reply?.kind, "refused");
  const large = jobIn("failed", { spec: specOf({ payload: `"${"x".repeat(200_000)}"` }) });
  const [line = ""] = retry(large, context, { payload: "2" }).carries?.lines?.texts ?? [];
  assert.equal(line.length, LOG_LINE_CHARS_MAX);
});

/** A job that completed in its third attempt, and stored something. */
const DONE = jobIn("completed", {
  spec: specOf({ runAtMs: NOW_MS - 500, sla: { startWithinMs: null, finishWithinMs: 100 } }),
  counted: 3,
  breached: ["finish"],
  checkpoint: '{"at":7}',
  progress: 100,
});

Deno.test("retry() runs a completed job again only from scratch, and says so", () => {
  const { reply } = retry(DONE, context);
  assert.match(reply?.kind === "refused" ? reply.why : "", /fromStart: true/);
  const { state, reply: done } = retry(DONE, context, { fromStart: true });
  assert.deepEqual([state.state, done?.kind], ["pending", "done"]);
});

Deno.test("retry() from scratch keeps only the history: it is another run, and due again", () => {
  const { state, carries } = retry(DONE, context, { fromStart: true, payload: "2" });
  assert.deepEqual(
    [state.result, state.checkpoint, state.progress, state.breached, state.run],
    ["null", "null", null, [], 2],
  );
  assert.deepEqual([state.counted, state.maxAttempts, state.spec.runAtMs], [3, 6, NOW_MS]);
  assert.equal(carries?.body, encodeSpec(state));
  assert.equal(carries?.lines?.texts.length, 1);
  assert.equal(carries?.inserts?.length, 1, "its deadlines count from now");
  const [effect] = start(state, {}, context, { ...PLAIN_TERMS, armAheadMs: 40 }).effects;
  assert.equal(effect?.kind === "run" && effect.order.run, 2);
  const third = { ...state, state: "failed", finishedAtMs: NOW_MS } as const;
  assert.equal(retry(third, context, { fromStart: true }).state.run, 3);
  assert.equal(retry(third, context).state.run, 2, "goes on where it was");
});

Deno.test("retry() of a schedule's job keeps its nominal time", () => {
  const spec = specOf({ runAtMs: NOW_MS - 500, scheduleId: "nightly" });
  const { state } = retry(jobIn("completed", { spec }), context, { fromStart: true });
  assert.deepEqual([state.spec.runAtMs, state.spec.nominalAtMs], [NOW_MS, NOW_MS - 500]);
});

Deno.test("retry() of a job that expired before it began runs it nevertheless", () => {
  const spec = specOf({ expiry: { atMs: NOW_MS - 5 } });
  for (const fromStart of [false, true]) {
    const { state, carries } = retry(jobIn("cancelled", { spec }), context, { fromStart });
    assert.equal(state.spec.expiry, undefined);
    assert.equal(state.run, undefined, "there was no run before");
    assert.equal(carries?.body, encodeSpec(state));
  }
});
