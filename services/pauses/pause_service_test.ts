import assert from "node:assert/strict";
import { PAUSES_MAX } from "../../actors/queue/named_pauses.ts";
import type { WorkerInfo } from "../../dispatch/workers/protocol.ts";
import { FakeJobService } from "../../gateway/testing/fake_jobs.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { NamespacedJobs } from "../access/namespaced/jobs.ts";
import { defaultQueueSettings } from "../jobs/queue_settings_cache.ts";
import { PauseService } from "./pause_service.ts";
import { timedPausesOn } from "../../gateway/testing/setup.ts";

const MAIL = { kind: "handler", name: "mail" } as const;
const FORBIDDEN = { reason: "not-permitted" };

function setup() {
  const clock = new VirtualClock();
  const jobs = new FakeJobService(clock);
  /** `workers`: those that the caller sees, by id, with the namespaces of their keys. */
  const as = (namespaces: string[] | null, workers: Record<string, string[] | null> = {}) =>
    new PauseService({
      clock,
      timed: timedPausesOn(clock),
      namespaces,
      jobs: namespaces === null ? jobs : new NamespacedJobs(jobs, namespaces),
      workers: Object.entries(workers)
        .map(([id, namespaces]) => ({ id, key: { namespaces } }) as unknown as WorkerInfo),
    });
  const seenBy = async (namespaces: string[] | null) =>
    (await as(namespaces).list()).map(({ name, namespace }) => `${name} ${namespace}`);
  return { as, seenBy, stored: jobs };
}

Deno.test("a team pauses and resumes only in its namespaces, and sees the pauses that apply to it", async () => {
  const { as, seenBy } = setup();
  await as(["red", "pink"]).pause(MAIL);
  await as(null).pause(MAIL);
  assert.deepEqual(await seenBy(null), ["mail null", "mail pink", "mail red"]);
  assert.deepEqual(await seenBy(["blue"]), ["mail null"]);
  for (const verb of ["pause", "resume"] as const) {
    await assert.rejects(as(["blue"])[verb]({ ...MAIL, namespace: "red" }), FORBIDDEN);
  }
  const why =
    'handler "mail" is still paused in all queues: resume it with a key that has those queues';
  assert.deepEqual(await as(["blue"]).resume(MAIL), { kind: "refused", why });
  assert.deepEqual(await as(["red"]).resume(MAIL), { kind: "done", warning: why });
  assert.deepEqual(await as(null).resume(MAIL), {
    kind: "done",
    warning: 'handler "mail" is still paused in namespace "pink": resume it with that namespace',
  });
  assert.deepEqual(await seenBy(null), ["mail pink"]);
});

Deno.test("a team pauses and resumes only workers that serve nobody else", async () => {
  const { as, seenBy } = setup();
  const visible = { own: ["red.mail"], shared: ["red", "blue"] };
  const [red, root] = [as(["red"], visible), as(null, { ...visible, all: null, blue: ["blue"] })];
  await red.setWorker("own", true);
  for (const id of ["shared", "all", "blue"]) await root.setWorker(id, true);
  assert.deepEqual(await seenBy(["red"]), ["own red.mail", "shared red"]);
  for (const paused of [true, false]) {
    await assert.rejects(red.setWorker("shared", paused), FORBIDDEN);
    for (const id of ["all", "blue"]) {
      assert.equal((await red.setWorker(id, paused)).kind, "missing");
    }
  }
});

Deno.test("the start of an id names a worker only if it is long enough, and fits no other", async () => {
  const { as, seenBy } = setup();
  const root = as(null, { "worker-10": null, "worker-100": null, "3f9c01ab77": null });
  const outcomes = [];
  for (const id of ["3f9c01a", "worker-1", "worker-10", "3f9c01ab"]) {
    outcomes.push((await root.setWorker(id, true)).kind);
  }
  assert.deepEqual(outcomes, ["missing", "refused", "done", "done"]);
  assert.deepEqual(await seenBy(null), ["3f9c01ab77 null", "worker-10 null"]);
});

Deno.test("a pause is refused beyond the limit, but can be ended", async () => {
  const { as, stored } = setup();
  const pauses = Array.from(
    { length: PAUSES_MAX },
    (_, at) => ({ ...MAIL, name: `h${at}`, sinceMs: 0 }),
  );
  stored.queues.set("*", { ...defaultQueueSettings("*"), pauses });
  assert.equal((await as(null).pause(MAIL)).kind, "refused");
  await as(null).resume({ ...MAIL, name: "h0" });
  assert.deepEqual(stored.queues.get("*")?.pauses, pauses.slice(1));
});
