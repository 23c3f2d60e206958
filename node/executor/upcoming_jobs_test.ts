import assert from "node:assert/strict";
import { draftOfJob } from "../../actors/job/codec.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { draftOfSchedule } from "../../actors/schedule/codec.ts";
import { specOf as scheduleSpecOf } from "../../actors/schedule/testing/samples.ts";
import type { ActorId, ShardId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { AHEAD_MS, LOOK_EVERY_MS, READS_MAX, watchUpcomingJobs } from "./upcoming_jobs.ts";

function watch(drafts: readonly Omit<Draft, "shard">[]) {
  const clock = new VirtualClock(0);
  const expected: string[] = [];
  const timer = watchUpcomingJobs({
    clock,
    store: {
      load: (ids) =>
        Promise.resolve(ids.map((id) => ({
          ...drafts.find((draft) => draft.id === id)!,
          shard: 0 as ShardId,
          version: 1,
        }))),
    },
    system: {
      dueSoon: (untilMs) =>
        drafts.map(({ id, index }) => ({ ...index, id, wakeAtMs: index.wakeAtMs! }))
          .filter(({ wakeAtMs }) => wakeAtMs > clock.wallMs() && wakeAtMs <= untilMs),
    },
    executor: {
      handlers:
        () => [{ name: "h", kind: "module", isolation: "worker", timeoutMs: null, file: "h.ts" }],
      sandboxes: {
        expect: ({ name, exclusive }, { several }) =>
          expected.push(`${name} ${exclusive} ${several}`),
      },
    },
  });
  return { clock, expected, timer };
}

function job(id: string, runAtMs: number, spec = {}) {
  return draftOfJob(specOf({ name: id, runAtMs, ...spec }), { id: id as ActorId, nowMs: 0 });
}

Deno.test("sandboxes are announced once, a few seconds before their job or schedule is due", async () => {
  const spec = scheduleSpecOf();
  const { clock, expected, timer } = watch([
    job("charge", 10_000, { delivery: "at-most-once" }),
    draftOfSchedule(spec, { id: "nightly", nowMs: 20_000 }),
    { ...job("unreadable", 20_000), body: "{" },
  ]);
  await clock.pass(10_000 - AHEAD_MS - LOOK_EVERY_MS);
  assert.deepEqual(expected, []);
  await clock.pass(LOOK_EVERY_MS);
  assert.deepEqual(expected, ["charge true false"]);
  await clock.pass(20_000);
  assert.deepEqual(expected, ["charge true false", `${spec.job.name} false true`]);
  timer.cancel();
  assert.equal(clock.timers, 0);
});

Deno.test("only a sample of many upcoming jobs is read", async () => {
  const { clock, expected } = watch(Array.from({ length: 800 }, (_, at) => job(`j${at}`, 2_000)));
  await clock.pass(5_000);
  assert.equal(expected.length, READS_MAX);
  assert.equal(expected.at(-1), "j750 false true");
});
