import assert from "node:assert/strict";
import { jobEventOf } from "../../actors/job/testing/samples.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { POLL_EVENTS_MAX, REPLAY_FROM_START_MS, SUBSCRIBER_LEASE_MS } from "../limits.ts";
import { BufferedFeed, jobChangeOf } from "./buffered_feed.ts";
import { Subscribers } from "./subscribers.ts";
import type { PollReply, SubscriptionChange } from "./messages.ts";

const B = "b1" as InstanceId;
const ALL: SubscriptionChange = {
  base: null,
  revision: 1,
  all: true,
  add: [],
  remove: [],
  newcomer: false,
};

function setup({ heldMax = 10_000 } = {}) {
  const feed = new BufferedFeed({ boot: "a1", heldMax });
  const subscribers = new Subscribers(feed, { bornMs: 0 });
  const publish = (jobId: string, version = 1) =>
    feed.publish(jobChangeOf(jobEventOf({ id: jobId, version })));
  return { feed, audience: subscribers, publish };
}

/** In short: `job:version …`, where to ask next, and whether there is a gap. */
function short(answer: PollReply): unknown {
  if (answer.kind === "unknown") return "unknown";
  const events = answer.events.map(({ jobId, version }) => `${jobId}:${version}`);
  return [events.join(" "), answer.to, ...answer.gap ? ["gap"] : []];
}

function next(subscribers: Subscribers, after: number, nowMs = 0): unknown {
  return short(subscribers.poll(B, { request: { after }, nowMs }));
}

Deno.test("Subscribers gives a listener what it wants, from when it said so on (events.A1)", () => {
  const { audience, publish } = setup();
  publish("job-1");
  const change = { ...ALL, all: false, add: ["job-1", "job-2"] };
  const answer = audience.update(B, { change, nowMs: 0 });
  assert.deepEqual([answer.kind, answer.kind === "noted" && answer.at], ["noted", 1]);
  publish("job-1", 2);
  publish("job-3");
  publish("job-2");
  assert.deepEqual(next(audience, 1), ["job-1:2 job-2:1", 4]);
  assert.deepEqual(next(audience, 4), ["", 4]);
  assert.deepEqual(next(audience, 2), ["job-2:1", 4], "an answer that was lost is given again");
});

Deno.test("Subscribers tells what it holds of jobs that are added, and of no others", () => {
  const { audience, publish } = setup();
  publish("job-1", 1);
  publish("job-2", 1);
  publish("job-1", 2);
  audience.update(B, { change: ALL, nowMs: 0 });
  const change = { ...ALL, base: 1, revision: 2, add: ["job-1"] };
  const answer = audience.update(B, { change, nowMs: 0 });
  assert.ok(answer.kind === "noted");
  assert.deepEqual(answer.past.map(({ jobId, version }) => `${jobId}:${version}`), [
    "job-1:1",
    "job-1:2",
  ]);
});

Deno.test("Subscribers takes a change of what it remembers only", () => {
  const { audience, publish } = setup();
  const change = { ...ALL, all: false, base: 4, revision: 5, add: ["job-1"] };
  assert.deepEqual(audience.update(B, { change, nowMs: 0 }), { kind: "unknown" });
  audience.update(B, { change: { ...change, base: null, revision: 4 }, nowMs: 0 });
  const less = { ...change, add: ["job-2"], remove: ["job-1"] };
  assert.equal(audience.update(B, { change: less, nowMs: 0 }).kind, "noted");
  publish("job-1");
  publish("job-2");
  assert.deepEqual(next(audience, 0), ["job-2:1", 2]);
});

Deno.test("Subscribers forgets who does not ask, and says so (events.A2)", () => {
  const { audience } = setup();
  audience.update(B, { change: ALL, nowMs: 0 });
  audience.expire(SUBSCRIBER_LEASE_MS - 1);
  assert.deepEqual(next(audience, 0, SUBSCRIBER_LEASE_MS - 1), ["", 0]);
  audience.expire(SUBSCRIBER_LEASE_MS);
  assert.equal(audience.size, 1);
  audience.expire(2 * SUBSCRIBER_LEASE_MS);
  assert.deepEqual([audience.size, next(audience, 0)], [0, "unknown"]);
});

Deno.test("Subscribers says so when events are gone before they were asked for (events.A1)", () => {
  const { audience, publish } = setup({ heldMax: 3 });
  audience.update(B, { change: ALL, nowMs: 0 });
  for (let n = 1; n <= 5; n++) publish(`job-${n}`);
  assert.deepEqual(next(audience, 0), ["job-3:1 job-4:1 job-5:1", 5, "gap"]);
  assert.deepEqual(next(audience, 5), ["", 5]);
});

Deno.test("Subscribers gives a bounded number of events at a time (events.A3)", () => {
  const { audience, publish } = setup();
  audience.update(B, { change: ALL, nowMs: 0 });
  for (let n = 0; n < POLL_EVENTS_MAX + 1; n++) publish("job-1", n);
  const first = audience.poll(B, { request: { after: 0 }, nowMs: 0 });
  assert.ok(first.kind === "events");
  assert.deepEqual([first.events.length, first.to], [POLL_EVENTS_MAX, POLL_EVENTS_MAX]);
  assert.deepEqual(next(audience, first.to), [`job-1:${POLL_EVENTS_MAX}`, POLL_EVENTS_MAX + 1]);
  const added = audience.update(B, { change: { ...ALL, add: ["job-1"] }, nowMs: 0 });
  assert.ok(added.kind === "noted");
  assert.deepEqual([added.past.length, added.past[0]?.version], [POLL_EVENTS_MAX, 1], "the latest");
});

Deno.test("Subscribers of a young node tells all of its life to who has just found it; an old one a gap", () => {
  const { audience, publish } = setup();
  publish("job-1");
  const noted = (nowMs: number) => {
    const answer = audience.update(B, { change: { ...ALL, newcomer: true }, nowMs });
    return answer.kind === "noted" && [answer.at, answer.gap];
  };
  assert.deepEqual(noted(REPLAY_FROM_START_MS - 1), [0, false]);
  assert.deepEqual(noted(REPLAY_FROM_START_MS), [1, true]);
});
