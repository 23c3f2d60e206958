import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { ATOMIC_INSERTS_MAX } from "../../runtime/limits.ts";
import { draftOfJob } from "../job/codec.ts";
import { decide } from "../job/decision.ts";
import type { JobMessage } from "../job/messages.ts";
import type { JobState } from "../job/state.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../job/testing/samples.ts";
import { PLAIN_TERMS } from "../job/testing/wiring.ts";
import { holdNewJobs, isWatched, WATCHED_MS } from "./turns.ts";

Deno.test("a job isn't watched again when the clock is set back (order.T5)", () => {
  const takenAtMs = 100_000;
  const turn = { ticket: "t", isHeld: false, watchedToMs: takenAtMs + WATCHED_MS };
  const watched = [-20_000, 0, WATCHED_MS - 1, WATCHED_MS]
    .map((afterMs) => isWatched({ turn }, takenAtMs + afterMs));
  assert.deepEqual(watched, [false, true, true, false]);
});

const DUE_MS = NOW_MS + 60_000;
const REMINDER = jobIn("scheduled", {
  spec: specOf({ concurrencyKey: "a", keyOrigin: "submitter", runAtMs: DUE_MS }),
  runAtMs: DUE_MS,
});

function stepOf(job: JobState, message: JobMessage, nowMs: number) {
  return decide(job, message, contextOf({ nowMs }), { ...PLAIN_TERMS, isOrdered: () => true });
}

Deno.test("a job whose deadline doesn't come joins when it is woken, but not early (order.T7)", () => {
  for (const kind of ["start", "overdue"] as const) {
    assert.equal(stepOf(REMINDER, { kind }, NOW_MS).state, REMINDER);
    const { state, carries } = stepOf(REMINDER, { kind }, DUE_MS);
    assert.deepEqual([state.turn?.isHeld, state.running], [true, null]);
    assert.deepEqual(carries?.inserts?.map((one) => one.kind), ["order-news", "order-news"]); // (order.WR2)
  }
});

Deno.test("a job that 0.10.0 stored with an early place gives it up when it is called (order.T7)", () => {
  const call = { kind: "your-turn", ticket: "t", callsAgain: false } as const;
  for (const isHeld of [true, false]) {
    const stored = { ...REMINDER, turn: { ticket: "t", isHeld } };
    const { state, reply } = stepOf(stored, call, NOW_MS);
    assert.deepEqual([state.turn, reply?.kind], [undefined, "refused"]);
    assert.deepEqual(stepOf(stored, call, DUE_MS).state.turn, { ticket: "t", isHeld: false });
  }
});

Deno.test("the jobs of a full commit join their key with that commit (order.T4)", () => {
  const spec = specOf({ concurrencyKey: "a" });
  const inserts = Array.from(
    { length: ATOMIC_INSERTS_MAX },
    (_, at) => draftOfJob(spec, { id: actorId(`new-${at}`), nowMs: NOW_MS }),
  );
  const before = jobIn("running");
  const { carries } = holdNewJobs(
    { state: before, effects: [], carries: { inserts } },
    { before, message: { kind: "overdue" }, context: contextOf({ nowMs: NOW_MS }) },
    { isOrdered: () => true },
  );
  assert.equal(carries?.inserts?.at(-1)?.kind, "order-news");
});
