import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { jobBehaviour } from "./behaviour.ts";
import { draftOfJob, laneOf } from "./codec.ts";
import { JobEvents } from "./events.ts";
import type { JobSpec } from "./spec.ts";
import type { JobState } from "./state.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "./testing/samples.ts";

const LIMITED = "job/limited";
const behaviour = jobBehaviour({ mayStartProvisionally: (_id, lane) => lane !== LIMITED });
const FRESH = contextOf({ mayBeProvisional: true });

function start(job: JobState, context = FRESH) {
  const { queue, concurrencyKey } = job.spec;
  const message = behaviour.wakes!.wake(FRESH.id, laneOf(queue, concurrencyKey));
  const step = behaviour.receive(job, message, context);
  const [run] = step.effects;
  return run?.kind === "run" ? { step, run } : assert.fail("no order");
}

Deno.test("start() is provisional for a plain job that nobody had before (job.J21)", () => {
  const { step, run } = start(jobIn("pending"));
  assert.deepEqual([step.provisional, run.provisional, step.state.state], [true, true, "running"]);
});

Deno.test("start() is durable for what must not begin twice, and for what others watch or count (job.J22)", () => {
  const specs: Partial<JobSpec>[] = [
    { delivery: "at-most-once" },
    { concurrencyKey: "a" },
    { sla: { startWithinMs: 1_000, finishWithinMs: null } },
    { sla: { startWithinMs: null, finishWithinMs: null, succeedWithinMs: 1_000 } },
    { expiry: { afterMs: 1_000 } },
    { observer: actorId("key@unique") },
    { flowId: "flow" },
    { scheduleId: "nightly" },
  ];
  for (const spec of specs) {
    const { step, run } = start(jobIn("pending", { spec: specOf(spec) }));
    assert.deepEqual(
      [step.provisional, run.provisional],
      [undefined, undefined],
      JSON.stringify(spec),
    );
  }
  assert.equal(start(jobIn("pending", { run: 2 })).step.provisional, undefined);
  assert.equal(start(jobIn("pending"), contextOf()).step.provisional, undefined, "not fresh");
  const limited = behaviour.wakes!.wake(FRESH.id, LIMITED);
  assert.deepEqual(limited, { kind: "start", lane: LIMITED });
});

Deno.test("start() gives the attempt after a provisional one a higher fence, whatever was committed (job.J23)", () => {
  const provisional = start(
    jobIn("pending"),
    contextOf({ mayBeProvisional: true, nextVersion: 2 }),
  );
  const next = start(jobIn("pending"), contextOf({ nextVersion: 2 }));
  assert.deepEqual([provisional.run.order.fence, next.run.order.fence], [1, 2]);
});

Deno.test("a start that listeners are told of carries the news, and so is committed first (job.J22)", () => {
  const news = draftOfJob(specOf(), { id: actorId("news"), nowMs: NOW_MS });
  const events = new JobEvents([{ messages: () => ({ entries: [news] }) }]);
  const told = jobBehaviour({ events });
  const step = told.receive(jobIn("pending"), { kind: "start", provisional: true }, FRESH);
  assert.deepEqual(step.carries?.inserts, [news]);
});
