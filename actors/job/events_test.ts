import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import type { AttemptOutcome } from "./attempt/attempt.ts";
import { draftOfJob } from "./codec.ts";
import { ended } from "./ending.ts";
import { type JobEvent, JobEvents, type JobSubscriber, observersBy } from "./events.ts";
import { contextOf, jobEventOf, jobIn, NOW_MS, specOf, TOKEN } from "./testing/samples.ts";
import { plainJobBehaviour } from "./testing/wiring.ts";
import { PLAIN_TERMS } from "./testing/wiring.ts";

const OK: AttemptOutcome = { kind: "ok", result: "1" };
const error = { name: "Error", message: "no" };

Deno.test("every subscriber hears of a change, and of an end once", () => {
  const heard: string[] = [];
  const named = (name: string): JobSubscriber => ({
    changed: (all) => void heard.push(`${name} ${all.map(({ after }) => after.state)}`),
    ended: () => void heard.push(`${name} end`),
  });
  const events = new JobEvents([named("one"), {}, named("two")]);
  events.publish([jobEventOf({ before: jobIn("running"), after: jobIn("completed") })]);
  assert.deepEqual(heard.splice(0), ["one completed", "two completed", "one end", "two end"]);
  events.publish([jobEventOf({ before: jobIn("completed"), after: jobIn("completed") })]);
  assert.deepEqual(heard, ["one completed", "two completed"]);
});

Deno.test("a subscriber that throws keeps no other from hearing of the batch", () => {
  let ends = 0;
  const broken = () => assert.fail("broken");
  const events = new JobEvents([{ changed: broken, ended: broken }, { ended: () => ends++ }]);
  const end = jobEventOf({ before: jobIn("running"), after: jobIn("completed") });
  assert.throws(() => events.publish([end, end]), /broken/);
  assert.equal(ends, 2);
});

Deno.test("what subscribers have to tell is committed with the change, and the job knows its ordered messages", () => {
  const asked: JobEvent[] = [];
  const entry = (id: string) => draftOfJob(specOf(), { id: actorId(id), nowMs: NOW_MS });
  const behaviour = plainJobBehaviour({
    events: new JobEvents([
      { messages: () => ({ entries: [entry("a"), entry("b")] }) },
      {
        messages: (event) => {
          asked.push(event);
          return event.after.state === "running"
            ? undefined
            : { entries: [entry("c")], ordered: true };
        },
      },
    ]),
  });
  const job = jobIn("running");
  const context = contextOf({ nextVersion: 9 });
  const progress = behaviour.receive(job, { kind: "progress", token: TOKEN, percent: 5 }, context);
  assert.deepEqual(progress.carries?.inserts?.map(({ id }) => id), ["a", "b"]);
  assert.equal(progress.state.newsVersion, undefined);
  const end = behaviour.receive(job, { kind: "ended", token: TOKEN, outcome: OK }, context);
  assert.deepEqual(end.carries?.inserts?.map(({ id }) => id), ["a", "b", "c"]);
  assert.equal(end.state.newsVersion, 9);
  const { id, version, atMs, before, after } = asked.at(-1)!;
  assert.deepEqual([id, version, atMs, after.state], ["job-1", 9, NOW_MS, "completed"]);
  assert.equal(before, job);
  asked.length = 0;
  behaviour.receive(job, { kind: "progress", token: "stale", percent: 5 }, context);
  assert.deepEqual(asked, [], "nothing has changed");
});

Deno.test("whoever observes a job is told when it is over, and only then (job.J12)", () => {
  const observer = actorId("nightly@schedule");
  const spec = specOf({ observer });
  const told = (outcome: AttemptOutcome, job = jobIn("running", { spec })): unknown[] => {
    const heard: unknown[] = [];
    const events = new JobEvents([observersBy((to, message) => heard.push([to, message]))]);
    for (const effect of ended(job, { token: TOKEN, outcome }, contextOf(), PLAIN_TERMS).effects) {
      if (effect.kind === "changed") events.publish([jobEventOf(effect)]);
    }
    return heard;
  };
  const over = { kind: "job-over", jobId: "job-1" };
  assert.deepEqual(told(OK), [[observer, over]]);
  assert.deepEqual(told({ kind: "error", error, retryable: false }), [
    [observer, { ...over, failed: true }],
  ]);
  assert.deepEqual(told({ kind: "error", error, retryable: true }), [], "it is retried");
  assert.deepEqual(told({ kind: "lost", error }), []);
  assert.deepEqual(told(OK, jobIn("running")), [], "nobody observes it");
});
