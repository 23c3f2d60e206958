/** Misfire × overlap × outage: the jobs of a schedule whose runs take long. */
import assert from "node:assert/strict";
import { NOW_MS } from "../job/testing/samples.ts";
import type { MisfirePolicy, OverlapPolicy } from "./spec.ts";
import { HostedSchedule, specOf } from "./testing/samples.ts";

const EVERY_MS = 10_000;

/** The results of a schedule, by the number of its times. */
interface Outcome {
  readonly fired: readonly number[];
  readonly left: readonly string[];
  readonly cancelled: readonly string[];
}

/**
 * Every 10 s a fire whose job takes `jobMs`; there is an outage from `fromS` to `toS`, and the test ends at `untilS`. A
 * run that is under way when the outage begins takes `longMs`.
 */
function live(
  { misfire, overlap, jobMs, longMs = jobMs }: {
    readonly misfire: Partial<MisfirePolicy>;
    readonly overlap: OverlapPolicy;
    readonly jobMs: number;
    readonly longMs?: number;
  },
  { fromS, toS, untilS }: { readonly fromS: number; readonly toS: number; readonly untilS: number },
): Outcome {
  const hosted = new HostedSchedule(specOf({
    rule: { kind: "every", everyMs: EVERY_MS },
    misfire: { policy: "catch-up", windowMs: null, max: 10, ...misfire },
    overlap,
  }));
  const endsMs = new Map<string, number>();
  const cancelled = new Set<string>();
  const settle = () => {
    for (const id of hosted.jobs) {
      if (!endsMs.has(id)) {
        endsMs.set(id, hosted.nowMs + (hosted.nowMs < at(fromS) ? longMs : jobMs));
      }
    }
    for (const id of hosted.cancels) {
      if (endsMs.get(id)! > hosted.nowMs) cancelled.add(id).size && endsMs.set(id, hosted.nowMs);
    }
    const over = hosted.asks.filter((id) => endsMs.get(id)! <= hosted.nowMs);
    if (hosted.asks.length > 0) hosted.tell({ kind: "looked", over });
  };
  for (let second = 1; second <= untilS; second++) {
    if (second > fromS && second < toS) continue;
    hosted.nowMs = at(second);
    for (const id of hosted.state.open) {
      if (endsMs.get(id)! <= hosted.nowMs) {
        hosted.tell({ kind: "job-over", jobId: id });
        settle();
      }
    }
    for (let turns = 0; turns < 3; turns++) {
      if ((hosted.state.wakeAtMs ?? Infinity) > hosted.nowMs) break;
      hosted.wake(hosted.nowMs);
      for (let looks = 0; looks < 3; looks++) settle();
    }
  }
  const number = (ms: number) => (ms - NOW_MS) / EVERY_MS;
  const fired = hosted.ledger.filter(({ decision }) => decision === "fired");
  const left = hosted.ledger.filter(({ decision }) => decision !== "fired");
  return {
    fired: fired.map(({ nominalAtMs }) => number(nominalAtMs)),
    left: left.map(({ nominalAtMs, decision }) => `${number(nominalAtMs)} ${decision}`),
    cancelled: [...cancelled],
  };
}

const at = (second: number) => NOW_MS + second * 1_000;
const upTo = (last: number) => Array.from({ length: last }, (_, index) => index + 1);

Deno.test("a catch-up loses no time, neither a missed one nor one that comes meanwhile (schedule.H6)", () => {
  const outage = { fromS: 15, toS: 85, untilS: 400 };
  for (const overlap of ["skip", "queue-one", "queue-all", "allow", "cancel-previous"] as const) {
    for (const jobMs of [3_000, 8_000]) {
      const { fired, left, cancelled } = live({ misfire: { max: 100 }, overlap, jobMs }, outage);
      const done = fired.length;
      assert.deepEqual([fired, left, cancelled], [upTo(done), [], []], `${overlap} ${jobMs}`);
      assert.ok(done >= 38, `${overlap}: ${done}`);
    }
  }
});

Deno.test("a catch-up that makes no progress ends, and the overlap policy applies again", () => {
  const { fired, left } = live(
    { misfire: { max: 2 }, overlap: "skip", jobMs: 25_000 },
    { fromS: 15, toS: 85, untilS: 6_000 },
  );
  assert.ok(left.some((text) => text.endsWith("skipped-overlap")));
  const steps = fired.slice(-20).map((time, index, all) => time - (all[index - 1] ?? time - 3));
  assert.deepEqual(new Set(steps), new Set([3]), "every third time, as without an outage");
});

Deno.test("fire-once makes up for the latest also when an earlier run has not ended (schedule.H6)", () => {
  const once = { misfire: { policy: "fire-once" }, overlap: "skip", jobMs: 3_000 } as const;
  const long = { ...once, longMs: 95_000 };
  // The run of 1 goes on to 105 s; at 85 s the times 2 to 7 were missed, and 8 is in time.
  const { fired, left } = live(long, { fromS: 15, toS: 85, untilS: 125 });
  assert.deepEqual(fired, [1, 8, 11, 12]);
  assert.equal(left.filter((text) => text.endsWith("misfired")).length, 6);
});

Deno.test("with skip-unstarted, a run that has yet to start stands for the missed times", () => {
  const { fired } = live(
    { misfire: { policy: "fire-once" }, overlap: "skip-unstarted", jobMs: 1_000, longMs: 47_000 },
    { fromS: 12, toS: 55, untilS: 61 },
  );
  assert.deepEqual(fired, [1, 6]);
});
