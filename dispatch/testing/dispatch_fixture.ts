/**
 * A dispatcher and its attempts with two slots, for tests: the test answers for the jobs, the store and the other nodes.
 * @module
 */
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { Peer } from "../../runtime/cluster/peer.ts";
import { fakeNodes } from "../../runtime/cluster/testing/fake_nodes.ts";
import { actorId, type InstanceId, type NodeName, type ShardId } from "../../runtime/ids.ts";
import type { DueEntry, Snapshot } from "../../runtime/snapshot.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { NearWindow } from "../../runtime/wakeups/near_window.ts";
import type { AttemptOrder, KeptStep } from "../../actors/job/attempt/attempt.ts";
import { draftOfJob } from "../../actors/job/codec.ts";
import type { JobEffect, JobMessage, JobReply } from "../../actors/job/messages.ts";
import { jobIn } from "../../actors/job/testing/samples.ts";
import { Attempts } from "../attempts_driver.ts";
import { Dispatcher } from "../dispatcher_driver.ts";
import { Slots } from "../slots.ts";
import { NamedPauses } from "../../actors/queue/named_pauses.ts";
import { PLAIN_LANES } from "../../runtime/testing/wiring.ts";
import { idleWorkers, plainAttemptOptions } from "./wiring.ts";

type Outcome = MessageOutcome<JobReply>;

export const HERE = "a1" as InstanceId;
export const ID = actorId("job-1");
export const KEY = { jobId: ID as string, attempt: 1, token: "t1" };
export const ENTRY: DueEntry = { id: ID, wakeAtMs: 0, lane: "job/default", rank: 0 };
/** Another node, with one free slot. */
export const PEER: Peer = {
  name: "b" as NodeName,
  boot: "b1" as InstanceId,
  state: "alive",
  meta: { slots: 1, roles: ["worker"], draining: false },
  load: { running: 0, waiting: 0 },
};

export function orderOf(token = KEY.token): AttemptOrder {
  return {
    key: { ...KEY, token },
    name: "noop",
    payload: "null",
    timeoutMs: null,
    notBeforeMs: 0,
    scheduledForMs: 0,
    fence: 2,
    checkpoint: "null",
    exclusive: false,
    steps: [],
  };
}

/** Without `isInCluster`, no timer runs while nothing happens. */
export function setup(
  { isInCluster = false }: { isInCluster?: boolean } = {},
) {
  const clock = new VirtualClock();
  const slots = new Slots(2);
  const sent: { message: JobMessage; settle: (settled: Outcome) => void }[] = [];
  const events: string[] = [];
  const steps: Iterable<KeptStep>[] = [];
  const store = {
    append: (_entry: { stream: string; lines: readonly string[] }) => Promise.resolve(true),
    journal: (): Promise<readonly string[]> => Promise.resolve([]),
  };
  const capacityFreed = () => void events.push("pump");
  slots.onFreed(capacityFreed);
  const plain = plainAttemptOptions(clock);
  const attempts = new Attempts({
    ...plain,
    clock,
    system: {
      append: (entry) => store.append(entry),
      journal: async () => (await store.journal()).map((text, at) => ({ n: at + 1, text })),
    },
    signal: (_id, message, settle) => void sent.push({ message, settle }),
    isInCluster: true,
    log: (_level, message) => void events.push(message),
  });
  const peers: Peer[] = [];
  const served = new Map<string, (body: unknown, from: InstanceId) => unknown>();
  const nodes = fakeNodes(HERE, {
    others: () => peers,
    ask: (to, channel) => {
      events.push(`${channel} at ${to}`);
      return Promise.resolve(false);
    },
    serve: (channel, handle) => void served.set(channel, handle),
  });
  const wakeups = { mayWork: true, capacityFreed, regroup() {}, enqueue() {}, dequeue() {} };
  const dispatcher = new Dispatcher({
    clock,
    slots,
    attempts,
    histories: plain.histories,
    pauses: new NamedPauses(),
    remoteWorkers: idleWorkers(),
    boot: HERE,
    chance: () => 0,
    nodes: isInCluster ? nodes : new Nodes(HERE),
    system: wakeups,
    events: {
      publish: (changes) => void events.push(changes.map((one) => one.after.state).join()),
    },
  });
  dispatcher.here.join({
    run: (order) => {
      events.push(`run ${order.key.token}`);
      steps.push(order.steps);
    },
    abort: (token, reason) => void events.push(`abort ${token} ${reason}`),
    knows: () => true,
  });
  const job = jobIn("running");
  const draft = draftOfJob(job.spec, { id: ID, nowMs: 0 });
  const snapshot: Snapshot = { ...draft, shard: 0 as ShardId, version: 2 };
  const perform = (effect: JobEffect) => dispatcher.perform(effect, snapshot);
  /** How many of these due jobs the dispatcher takes. */
  const match = (entries: readonly DueEntry[]) => {
    const window = new NearWindow(0, undefined, {
      ...PLAIN_LANES,
      poolOf: (lane) => dispatcher.poolOf(lane),
    });
    for (const entry of entries) window.step({ kind: "scheduled", entry }, 0);
    return window.take(0, (due) => dispatcher.match(due)).length;
  };
  /** Wakes the job, whose start is committed. */
  const run = (repeated = false, token = KEY.token) => {
    match([ENTRY]);
    perform({ kind: "run", boot: HERE, order: orderOf(token), repeated });
    dispatcher.wakeEnded(ENTRY);
  };
  /** Answers the oldest unanswered message. */
  const answer = (settled: Partial<Outcome> & Pick<Outcome, "kind">) => {
    const { settle, message } = sent.shift()!;
    const more = settled.kind === "handled" ? { reply: { kind: "done" }, snapshot } : {};
    settle({ ...more, ...settled } as Outcome);
    return message;
  };
  const fromPeer = (channel: string, body: unknown) => served.get(channel)!(body, PEER.boot);
  const parts = { clock, slots, store, attempts, dispatcher };
  return { ...parts, sent, events, steps, job, peers, perform, match, run, answer, fromPeer };
}
