import assert from "node:assert/strict";
import { jobEventOf, jobIn, NOW_MS, runningOf, specOf } from "../../actors/job/testing/samples.ts";
import { BufferedFeed, EVENTS_BUFFERED_MAX, type JobChange, jobChangeOf } from "./buffered_feed.ts";
import type { StreamedEvent } from "../jobs/service.ts";
import { OUTCOME_CHARS_MAX } from "../limits.ts";

function change(jobId: string, version = 1): JobChange {
  return jobChangeOf(jobEventOf({ id: jobId, version }));
}

function setup({ heldMax = 4, published = 0 } = {}) {
  const feed = new BufferedFeed({ boot: "boot-1", heldMax });
  for (let n = 1; n <= published; n++) feed.publish(change(`job-${n % 2}`, n));
  return feed;
}

function listen(feed: BufferedFeed, options: { after?: number; jobId?: string } = {}) {
  const heard: StreamedEvent[] = [];
  const subscription = feed.subscribe(options, (event) => heard.push(event));
  return { heard, subscription };
}

const sequences = (events: readonly StreamedEvent[]) => events.map((event) => event.sequence);

Deno.test("jobChangeOf() tells what changed, and which attempt it is about", () => {
  const spec = specOf({ name: "pay", queue: "mail" });
  const running = jobIn("running", {
    spec,
    running: runningOf({ number: 3, startedAtMs: NOW_MS }),
    progress: 40,
    runAtMs: NOW_MS - 7,
  });
  assert.deepEqual(jobChangeOf(jobEventOf({ version: 5, after: running })), {
    jobId: "job-1",
    version: 5,
    atMs: NOW_MS,
    state: "running",
    name: "pay",
    queue: "mail",
    attempt: 3,
    progress: 40,
    lagMs: 7,
  });
  const failed = jobChangeOf(jobEventOf({ after: jobIn("failed") }));
  assert.deepEqual([failed.attempt, failed.lagMs], [3, null]);
});

Deno.test("BufferedFeed numbers events from 1 and hands them on as they come (events.F1)", () => {
  const feed = setup();
  const { heard, subscription } = listen(feed);
  assert.deepEqual([subscription.backlog, subscription.gap], [[], false]);
  feed.publish(change("job-1"));
  feed.publish(change("job-2"));
  assert.deepEqual(sequences(heard), [1, 2]);
  assert.equal(heard[1]?.jobId, "job-2");
});

Deno.test("BufferedFeed.subscribe() without `after` gets nothing of the past", () => {
  const { subscription } = listen(setup({ published: 3 }));
  assert.deepEqual([subscription.backlog, subscription.gap], [[], false]);
});

Deno.test("BufferedFeed.subscribe() goes on after the event that was seen last (events.F2)", () => {
  const feed = setup({ published: 3 });
  const { heard, subscription } = listen(feed, { after: 1 });
  feed.publish(change("job-1"));
  assert.deepEqual(sequences([...subscription.backlog, ...heard]), [2, 3, 4]);
  assert.equal(subscription.gap, false);
});

Deno.test("BufferedFeed.subscribe() says so when events are gone, and gives those that are left (events.F3)", () => {
  const feed = setup({ published: 10 });
  const { backlog, gap } = listen(feed, { after: 5 }).subscription;
  assert.deepEqual([sequences(backlog), gap], [[7, 8, 9, 10], true]);
  const edge = listen(feed, { after: 6 }).subscription;
  assert.deepEqual([sequences(edge.backlog), edge.gap], [[7, 8, 9, 10], false]);
});

Deno.test("BufferedFeed.subscribe() takes a sequence it never gave out for a gap", () => {
  const { backlog, gap } = listen(setup({ published: 2 }), { after: 3 }).subscription;
  assert.deepEqual([backlog, gap], [[], true]);
});

Deno.test("BufferedFeed.subscribe() of one job hears and is given that job's events alone", () => {
  const feed = setup({ published: 4 });
  const { heard, subscription } = listen(feed, { after: 0, jobId: "job-1" });
  feed.publish(change("job-0", 5));
  feed.publish(change("job-1", 6));
  assert.deepEqual(sequences(subscription.backlog), [1, 3]);
  assert.deepEqual(sequences(heard), [6]);
});

Deno.test("BufferedFeed stops telling a subscriber that stopped, and only that one", () => {
  const feed = setup();
  const push: StreamedEvent[] = [];
  const same = (event: StreamedEvent) => void push.push(event);
  const first = feed.subscribe({ jobId: "job-1" }, same);
  const second = feed.subscribe({ jobId: "job-1" }, same);
  const all = listen(feed);
  first.stop();
  first.stop();
  feed.publish(change("job-1"));
  assert.equal(push.length, 1);
  second.stop();
  all.subscription.stop();
  feed.publish(change("job-1"));
  assert.deepEqual([push.length, all.heard.length], [1, 1]);
});

Deno.test("BufferedFeed lets a subscriber come back after the job's last one stopped", () => {
  const feed = setup();
  const first = listen(feed, { jobId: "job-1" });
  first.subscription.stop();
  const second = listen(feed, { jobId: "job-1" });
  first.subscription.stop();
  feed.publish(change("job-1"));
  assert.deepEqual([first.heard.length, second.heard.length], [0, 1]);
});

Deno.test("BufferedFeed lets a subscriber stop while it is being told", () => {
  const feed = setup();
  const heard: number[] = [];
  const subscription = feed.subscribe({}, (event) => {
    heard.push(event.sequence);
    subscription.stop();
  });
  feed.publish(change("job-1"));
  feed.publish(change("job-1"));
  assert.deepEqual(heard, [1]);
});

Deno.test("BufferedFeed holds ten thousand events unless told otherwise", () => {
  const feed = new BufferedFeed({ boot: "boot-1" });
  for (let n = 0; n < EVENTS_BUFFERED_MAX + 1; n++) feed.publish(change("job-1"));
  const { backlog, gap } = listen(feed, { after: 0 }).subscription;
  assert.deepEqual([backlog.length, gap, EVENTS_BUFFERED_MAX], [10_000, true, 10_000]);
});

Deno.test("BufferedFeed tells a gap to all who listen, and to those who come back from before it (events.F4)", () => {
  const feed = setup({ published: 2 });
  const missed: string[] = [];
  feed.subscribe({ missed: (why) => missed.push(`all: ${why}`) }, () => {});
  feed.subscribe({ jobId: "job-1", missed: (why) => missed.push(`one: ${why}`) }, () => {});
  feed.markGap("lost");
  feed.publish(change("job-1", 3));
  assert.deepEqual(missed, ["all: lost", "one: lost"]);
  const gapOf = (after: number) => listen(feed, { after }).subscription.gap;
  assert.deepEqual([gapOf(2), gapOf(3), gapOf(4)], [true, false, false]);
  assert.deepEqual(sequences(listen(feed, { after: 1 }).subscription.backlog), [2, 4]);
  assert.equal(listen(feed).subscription.latest, 4);
});

Deno.test("BufferedFeed.since() gives what is wanted in portions, none twice", () => {
  const feed = setup({ heldMax: 8, published: 8 });
  const wants = ({ jobId }: StreamedEvent) => jobId === "job-0";
  const first = feed.since(0, { wants, max: 3 });
  assert.deepEqual([sequences(first.events), first.to, first.gap], [[2, 4, 6], 6, false]);
  const rest = feed.since(first.to, { wants, max: 3 });
  assert.deepEqual([sequences(rest.events), rest.to], [[8], 8]);
  assert.deepEqual(feed.since(8, { wants }), { events: [], to: 8, gap: false });
});

Deno.test("events that were handed out stay as they are when the ring goes round", () => {
  const feed = setup({ heldMax: 1 });
  const pushed: StreamedEvent[] = [];
  feed.subscribe({}, (event) => pushed.push(event));
  feed.publish(change("a"));
  const { events } = feed.since(0, { wants: () => true });
  feed.publish(change("b"));
  assert.deepEqual([...pushed, ...events].map(({ jobId }) => jobId), ["a", "b", "a"]);
});

Deno.test("a feed drops its oldest outcomes beyond their limit, and hands them out in parts (events.F3)", () => {
  const feed = setup();
  const outcome = "x".repeat(OUTCOME_CHARS_MAX / 2);
  for (let n = 1; n <= 9; n++) feed.publish({ ...change("job", n), outcome });
  const held = (outcomeChars: number) =>
    feed.since(0, { wants: () => true, outcomeChars }).events.map((event) => !!event.outcome);
  assert.deepEqual(held(Infinity), [false, false, true, true]);
  assert.deepEqual(held(1), [false, false, true]);
});
