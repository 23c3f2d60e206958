import assert from "node:assert/strict";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { type Harness, withExecutor } from "../support/executor_harness.ts";
import { LONG } from "../support/test_length.ts";
import { eventually } from "../support/eventually.ts";

// In the long form: 1,000 neighbours of 2 s.
const NEIGHBOURS = LONG ? 1_000 : 60;
const NEIGHBOUR_MS = LONG ? 2_000 : 1_200;
/** As many as a node runs at once by default. */
const AT_ONCE = 100;
const TIDY_MS = LONG ? 1_000 : 300;

/** Rounds of stopped attempts: so many at a time, and at least so many in all. */
const ROUNDS_AT_ONCE = 2;
const ROUNDS_MIN = 4;

/** Runs an attempt that is cancelled once it has begun. */
async function cancelled(
  { begin, executor }: Harness,
  name: string,
  payload: object,
): Promise<AttemptOutcome> {
  const { token, outcome } = await begin(name, payload, { timeoutMs: null });
  executor.abort(token, "cancelled");
  return await outcome;
}

/** One attempt for each way to be stopped, and its required end. */
const STOPPED: readonly [kind: string, (harness: Harness) => Promise<AttemptOutcome>][] = [
  ["timeout", ({ run }) => run("good", { act: "signal" }, { timeoutMs: 200 })],
  ["cancelled", (harness) => cancelled(harness, "good", { act: "signal" })],
  ["timeout", ({ run }) => run("hostile", "async-loop", { timeoutMs: 200 })],
  ["cancelled", (harness) => cancelled(harness, "hostile", { act: "async-loop" })],
  ["timeout", ({ run }) => run("good", { act: "tidy", ms: TIDY_MS }, { timeoutMs: 200 })],
  ["cancelled", (harness) => cancelled(harness, "good", { act: "tidy", ms: TIDY_MS })],
];

/**
 * Runs attempts of `good` that sleep, `AT_ONCE` at a time: `count` of them, and more while they are needed. Returns how
 * often each one was interrupted.
 */
async function neighbours(
  { run }: Harness,
  { count, ms, areNeeded }: {
    readonly count: number;
    readonly ms: number;
    readonly areNeeded: () => boolean;
  },
): Promise<number[]> {
  const interruptions: number[] = [];
  let left = count;
  const lane = async () => {
    while (left-- > 0 || areNeeded()) {
      let interrupted = 0;
      for (;;) {
        const outcome = await run("good", { act: "sleep", ms }, { timeoutMs: null });
        if (outcome.kind === "ok") break;
        assert.equal(outcome.kind, "interrupted", JSON.stringify(outcome));
        interrupted++;
      }
      interruptions.push(interrupted);
    }
  };
  await Promise.all(Array.from({ length: Math.min(AT_ONCE, count) }, lane));
  return interruptions;
}

Deno.test("stopping attempts, whether they obey or not, does not affect their neighbours", async () => {
  await withExecutor({}, async (harness) => {
    const stopped: string[] = [];
    const areNeeded = () => stopped.length < ROUNDS_MIN * STOPPED.length;
    let done = false;
    const all = neighbours(harness, { count: NEIGHBOURS, ms: NEIGHBOUR_MS, areNeeded })
      .finally(() => done = true);
    const stopRounds = async () => {
      while (!done) {
        const round = STOPPED.map(async ([kind, stop]) => `${kind}: ${(await stop(harness)).kind}`);
        stopped.push(...await Promise.all(round));
      }
    };
    const [interruptions] = await Promise.all([
      all,
      ...Array.from({ length: ROUNDS_AT_ONCE }, stopRounds),
    ]);
    const ends = new Set(stopped);
    const restarts = interruptions.reduce((sum, times) => sum + times, 0);
    console.log(
      `${restarts} restarts of ${interruptions.length} attempts beside ${stopped.length} that were stopped`,
    );
    assert.equal(restarts, 0);
    assert.deepEqual([...ends].sort(), ["cancelled: cancelled", "timeout: timeout"]);
    const said = (line: string) => harness.logs.filter((one) => one === line).length;
    assert.ok(said("begun") > 0);
    assert.equal(said("tidied up"), said("begun"), "each had the time that it needed");
    assert.deepEqual(harness.strays, []);
  });
});

Deno.test("a blocked sandbox costs its neighbours at most one repetition", async () => {
  await withExecutor({}, async (harness) => {
    let isOver = false;
    const areNeeded = () => !isOver;
    const all = neighbours(harness, { count: LONG ? 40 : 5, ms: NEIGHBOUR_MS, areNeeded });
    const blocking = harness.run("hostile", "late-block", { timeoutMs: 600 }).finally(() =>
      isOver = true
    );
    assert.ok(["timeout", "interrupted"].includes((await blocking).kind));
    const interruptions = await all;
    assert.ok(Math.max(...interruptions) <= 1, String(interruptions));
    assert.equal((await harness.run("hostile", "block", { timeoutMs: 600 })).kind, "timeout");
  });
});

Deno.test("a timer left open by an attempt does not affect later ones, even if it blocks", async () => {
  await withExecutor({ sandboxes: 1 }, async ({ run, printed }) => {
    let served: AttemptOutcome;
    let tries = 0;
    do {
      const jobId = `first-${++tries}`;
      const key = { jobId, attempt: 1, token: jobId };
      assert.equal((await run("good", { act: "gather" }, { key })).kind, "ok");
      served = await run("good", { act: "gather", n: 1 });
      // On an overloaded machine the two may run in different sandboxes.
    } while (!JSON.stringify(served).includes("first") && tries < 10);
    assert.match(JSON.stringify(served), /first/);
    assert.equal((await run("hostile", "block-later")).kind, "ok");
    await eventually(() => printed.includes("blocking") || undefined, { what: "the block" });
    for (let at = 0; at < 20; at++) {
      assert.equal((await run("good", { act: "sleep", ms: 40 })).kind, "ok");
    }
  });
});
