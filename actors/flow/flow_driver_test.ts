import assert from "node:assert/strict";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId, type ShardId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { draftOfState } from "../job/codec.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import type { JobStateName } from "../job/state.ts";
import { jobIn, NOW_MS, specOf } from "../job/testing/samples.ts";
import { draftOfFlow } from "./codec.ts";
import { FlowDriver, FLOWS_READ_MAX, GATHERED_CHARS_MAX, JOBS_READ_MAX } from "./flow_driver.ts";
import { flowActorId, flowJobId } from "./ids.ts";
import type { ChildQuery, FlowMessage } from "./messages.ts";
import type { NodeEnd } from "./state.ts";
import { PLAIN_DRIVER, planOf } from "./testing/samples.ts";

const SHARD = { shard: 0 as ShardId, version: 1 };

function flowOf(id = "f", createdAtMs = NOW_MS - 1_000): Snapshot {
  return { ...draftOfFlow(planOf({ a: [] }), { id, nowMs: createdAtMs }), ...SHARD };
}

function jobOf(key: string, state: JobStateName, { flow = "f", result = "1" } = {}): Snapshot {
  const spec = specOf({ observer: flowActorId(flow), flowId: flow });
  const job = jobIn(state, { spec, ...(state === "completed" && { result }) });
  return { ...draftOfState(job, flowJobId(flow, key)), ...SHARD };
}

function setup(stored: readonly Snapshot[] = []) {
  const clock = new VirtualClock();
  const sent: [string, FlowMessage][] = [];
  const sentToJobs: [string, JobMessage][] = [];
  const settles: ((settled: MessageOutcome<JobReply>) => void)[] = [];
  const reads: string[][] = [];
  const store = { down: false };
  const driver = new FlowDriver({
    repair: () => Promise.resolve("left"),
    ...PLAIN_DRIVER,
    clock,
    read: (ids) => {
      reads.push([...ids]);
      if (store.down) {
        return Promise.reject(new Fault("store.load", "unavailable", { message: "down" }));
      }
      return Promise.resolve(ids.map((id) => stored.find((snapshot) => snapshot.id === id)));
    },
    send: (id, message) => sent.push([id, message]),
    sendToJob: (id, message, settle) => {
      sentToJobs.push([id, message]);
      settles.push(settle);
    },
  });
  const node = (node: number, key: string, flow = "f") => ({ node, jobId: flowJobId(flow, key) });
  const query = (
    open: readonly { node: number; jobId: ReturnType<typeof flowJobId> }[],
    children: readonly ChildQuery[] = [],
    flow = flowOf(),
  ) => driver.perform({ kind: "look", run: 1, open, children }, flow);
  return { clock, sent, sentToJobs, settles, reads, store, driver, node, look: query };
}

/** A child with its parents in the flow `f`: key and known end, null when it is to be read. */
function wish(node: number, parents: readonly (readonly [string, NodeEnd | null])[]): ChildQuery {
  return {
    node,
    parents: parents.map(([key, end]) => ({ key, end, jobId: flowJobId("f", key) })),
  };
}

const states = [["a", "completed"], ["b", "failed"], ["c", "cancelled"], ["d", "running"]] as const;

Deno.test("a check finds the jobs that have ended, and how; missing jobs are gone, and jobs of others or older ones count as taken ids", async () => {
  const { clock, sent, look, node } = setup([
    ...states.map(([key, state]) => jobOf(key, state)),
    { ...jobOf("other", "completed"), ...draftOfState(jobIn("completed"), actorId("f/other")) },
    { ...jobOf("old", "completed"), createdAtMs: NOW_MS - 2_000 },
    { ...jobOf("unreadable", "running"), head: "{" },
  ]);
  const keys = [...states.map(([key]) => key), "other", "old", "unreadable", "missing"];
  look(keys.map((key, at) => node(at, key)));
  await clock.pass(1);
  assert.deepEqual(sent, [["f@flow", {
    kind: "looked",
    run: 1,
    ends: [
      ...[{ node: 0, end: "c" }, { node: 1, end: "f" }, { node: 2, end: "x" }],
      ...[4, 5, 6].map((node) => ({ node, end: "gone", taken: true })),
      { node: 7, end: "gone" },
    ],
    gathered: [],
  }]]);
});

Deno.test("children are gathered when all their parents have ended, with the known ends", async () => {
  const { clock, sent, look } = setup(states.map(([key, state]) => jobOf(key, state)));
  look([], [
    wish(5, [["a", null], ["b", null], ["z", "s"]]),
    wish(6, [["a", "c"], ["d", null]]),
    wish(7, [["d", "f"], ["c", "x"]]),
    wish(8, []),
  ]);
  await clock.pass(1);
  const message = sent[0]?.[1];
  assert.ok(message?.kind === "looked");
  assert.deepEqual(message.gathered.map(({ node, ends }) => [node, ends]), [
    ...[[5, "cfs"], [7, "fx"], [8, ""]],
  ]);
  assert.deepEqual(JSON.parse(message.gathered[0]!.parents), {
    a: { state: "completed", result: 1 },
    b: { state: "failed", error: { name: "Error", message: "third" } },
    z: { state: "skipped" },
  });
  // It has run again since it failed: its earlier result is gone.
  assert.deepEqual(JSON.parse(message.gathered[1]!.parents).d, { state: "failed" });
});

Deno.test("checks that come while a flow is being read share the next read (flow.D3)", async () => {
  const { clock, sent, reads, look, node } = setup([jobOf("a", "completed"), jobOf("b", "failed")]);
  look([node(0, "a")]);
  await Promise.resolve();
  for (let times = 0; times < 10; times++) look([node(1, "b")], [wish(2, [["a", null]])]);
  await clock.pass(1);
  assert.deepEqual(reads, [["f/a"], ["f/b"], ["f/a"]]);
  assert.equal(sent.length, 2);
});

Deno.test("a bounded number of flows is read at once, the others after them (flow.D3)", async () => {
  const { clock, sent, reads, look, node, store } = setup();
  store.down = true;
  for (let at = 0; at < FLOWS_READ_MAX + 5; at++) {
    look([node(0, "a", `f${at}`)], [], flowOf(`f${at}`));
  }
  await clock.pass(1);
  assert.equal(reads.length, FLOWS_READ_MAX);
  store.down = false;
  await clock.pass(1_000);
  assert.equal(sent.length, FLOWS_READ_MAX + 5);
});

Deno.test("a check is answered when the store is back (flow.D3)", async () => {
  const { clock, sent, store, look, node } = setup([jobOf("a", "completed")]);
  store.down = true;
  look([node(0, "a")]);
  await clock.pass(1_000);
  assert.deepEqual(sent, []);
  store.down = false;
  await clock.pass(1_000);
  assert.equal(sent.length, 1);
});

Deno.test("reads and answers are bounded; a parent that many children share is read once a page (flow.D4)", async () => {
  const result = JSON.stringify("x".repeat(200_000));
  const wide = Array.from({ length: 150 }, (_, at) => `n${at}`);
  const { clock, sent, reads, look } = setup([
    jobOf("root", "completed", { result }),
    ...wide.map((key) => jobOf(key, "completed")),
  ]);
  look([], wide.map((_, at) => wish(at, [["root", "c"]])));
  await clock.pass(1);
  look([], [wish(0, wide.map((key) => [key, "c"]))]);
  await clock.pass(1);
  assert.deepEqual(reads.map(({ length }) => length), [1, 8, 16, 32, JOBS_READ_MAX, 30]);
  const [first, second] = sent.map(([, message]) => message);
  assert.ok(first?.kind === "looked" && second?.kind === "looked");
  assert.equal(first.gathered.length, Math.ceil(GATHERED_CHARS_MAX / 200_000));
  assert.equal(Object.keys(JSON.parse(second.gathered[0]!.parents)).length, 150);
});

Deno.test("large results are read a few at a time, and a child gets those that fit (flow.D4)", async () => {
  const result = JSON.stringify("x".repeat(2_000_000));
  const keys = Array.from({ length: 20 }, (_, at) => `n${at}`);
  const { clock, sent, reads, look } = setup(
    keys.map((key) => jobOf(key, "completed", { result })),
  );
  look([], [wish(0, keys.map((key) => [key, "c"]))]);
  await clock.pass(1);
  assert.deepEqual(reads.map(({ length }) => length), [8, 5, 5, 2]);
  const looked = sent[0]![1];
  assert.ok(looked.kind === "looked");
  const told = Object.values<object>(JSON.parse(looked.gathered[0]!.parents));
  assert.deepEqual(told.map((one) => "omitted" in one), keys.map((_, at) => at > 0));
});

Deno.test("cancels and retries reach the jobs; a retry's outcome reaches the flow", async () => {
  const { driver, sentToJobs, settles, sent } = setup();
  const [a, b] = [flowJobId("f", "a"), flowJobId("f", "b")];
  driver.perform({ kind: "cancel", jobIds: [a, b] }, flowOf());
  for (const parents of ["", '{"a":{}}']) {
    driver.perform({ kind: "retry", run: 2, node: 3, jobId: b, parents }, flowOf());
  }
  await new Promise((resolve) => setTimeout(resolve));
  const onBehalfOf = { maker: flowActorId("f"), makerSinceMs: NOW_MS - 1_000 };
  assert.deepEqual(sentToJobs, [
    [a, { kind: "cancel", onBehalfOf }],
    [b, { kind: "cancel", onBehalfOf }],
    [b, { kind: "retry", onBehalfOf }],
    [b, { kind: "retry", onBehalfOf, parents: '{"a":{}}' }],
  ]);
  const reply = { kind: "refused", state: "running", why: "" } as const;
  settles[2]?.({ kind: "handled", reply, snapshot: flowOf() });
  settles[3]?.({ kind: "missing" });
  settles[3]?.({ kind: "busy" });
  settles[3]?.({ kind: "handled", reply: { kind: "missing" }, snapshot: flowOf() });
  assert.deepEqual(sent.map(([, message]) => message), [
    { kind: "retried", run: 2, node: 3, outcome: "runs" },
    { kind: "retried", run: 2, node: 3, outcome: "gone" },
    { kind: "retried", run: 2, node: 3, outcome: "gone" },
  ]);
});
