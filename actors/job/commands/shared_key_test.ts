import assert from "node:assert/strict";
import { actorId } from "../../../runtime/ids.ts";
import { cancel, runNow, supersede } from "./commands.ts";
import { keyFree, observe } from "./shared_key.ts";
import { start } from "../start.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../testing/samples.ts";
import { plainJobBehaviour } from "../testing/wiring.ts";
import { PLAIN_TERMS } from "../testing/wiring.ts";

const context = contextOf();
const keeper = actorId("k@unique");

Deno.test("observe() makes an unfinished job notify the first observer of its end", () => {
  const { state, carries } = observe(jobIn("running"), keeper, context);
  assert.equal(state.spec.observer, keeper);
  assert.ok(carries?.body?.includes(keeper));
  assert.equal(observe(state, actorId("other@unique"), context).state, state);
  const outcome = { kind: "ok", result: "1" } as const;
  const ended = { kind: "ended", token: "token-1", outcome } as const;
  assert.equal(plainJobBehaviour().receive(state, ended, context).state.spec.observer, keeper);
  assert.equal(observe(jobIn("failed"), keeper, context).reply?.kind, "refused");
});

Deno.test("a job that waits for its key is not woken, does not start, and stays so when it gets another spec (job.J18)", () => {
  const job = jobIn("pending", { waiting: "key" });
  const other = supersede(job, specOf({ payload: "2" }), context).state;
  for (const waiting of [job, other, runNow(job, context).state]) {
    assert.equal(plainJobBehaviour().encode(waiting).index.wakeAtMs, null);
    assert.equal(start(waiting, {}, context, { ...PLAIN_TERMS, armAheadMs: 40 }).state, waiting);
  }
  assert.equal(cancel(job, context).state.waiting, null);
});

Deno.test("keyFree() makes it due, now or at its time; others are not changed", () => {
  const dueOf = (runAtMs: number) =>
    plainJobBehaviour().encode(
      keyFree(jobIn("scheduled", { waiting: "key", runAtMs }), context).state,
    ).index.wakeAtMs;
  assert.deepEqual([dueOf(NOW_MS - 50), dueOf(NOW_MS + 50)], [NOW_MS, NOW_MS + 50]);
  const parked = jobIn("pending", { waiting: "handler" });
  assert.equal(keyFree(parked, context).state, parked);
});
