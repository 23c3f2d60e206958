/**
 * SickNodeCases: workers whose node is frozen, far away or excluded, or is slow with one verdict.
 * @module
 */
import assert from "node:assert/strict";
import { pause } from "../../support/eventually.ts";
import { LONG } from "../../support/test_length.ts";
import type { Balancer, Seen } from "./balancer.ts";
import { until } from "./program.ts";
import { CHECKPOINT, ONCE, outcomes, say, type Scene, step, UNTIL_STOPPED } from "./scene.ts";
import { WAYS } from "./ways.ts";

interface Work {
  readonly poll?: { readonly number: number };
  readonly reports?: readonly { readonly kind: string; readonly token: string }[];
  readonly heartbeat?: { readonly held: readonly string[] };
}

/** The promise, which the long form measures. */
const LEAVE_MS = 10_000;
/** The short form counts the beats of a timer: they take 15 s, and none is counted while the machine stalls. */
const BEAT_MS = 50;
const LEAVE_BEATS = 290;
const LEASE_MS = 15_000;
const REPORTING = Array(1_000).fill([CHECKPOINT, { op: "sleep", ms: 500 }]).flat();

const workOf = ({ body }: Pick<Seen, "body">): Work => JSON.parse(body);
const pollsAt = ({ seen }: Balancer) => seen.flatMap((one) => workOf(one).poll?.number ?? []);
const renews = ({ seen }: Balancer) => seen.some((one) => workOf(one).heartbeat?.held.length);
const isProbe = (body: string) => Object.keys(workOf({ body })).length === 1;
const isCheckpoint = ({ kind }: { kind: string }) => kind === "checkpoint";

function assertSoon(scene: Scene, what: string, tookMs: number): void {
  const text = `${scene.queue}: ${what} after ${Math.round(tookMs)} ms`;
  console.log(text);
  assert.ok(tookMs <= LEAVE_MS, text);
}

/** A worker with three addresses, of which the first in the result is in use. */
async function withThreeAddresses(scene: Scene, leaseMs: number): Promise<Balancer[]> {
  const all = await Promise.all([1, 2, 3].map(() => scene.balancer(scene.nodes.slice(0, 1))));
  await scene.worker({ urls: all.map(({ url }) => url), leaseMs });
  const used = await until(() => all.find((one) => pollsAt(one).length > 0), () => "a poll");
  return [...all.splice(all.indexOf(used)), ...all];
}

async function leavesExcludedNode(scene: Scene, way: string): Promise<void> {
  const nodes = scene.nodes.slice(0, 1);
  const [first, other] = [await scene.balancer(nodes), await scene.balancer(nodes)];
  const { urls, failOver } = await WAYS[way]!(scene, { first: first.url, other: other.url });
  const worker = await scene.worker({ urls });
  await worker.says(await scene.script([CHECKPOINT, say("start"), UNTIL_STOPPED]), "start");
  await until(() => renews(first), () => "a heartbeat");
  const refused: string[] = [];
  failOver();
  first.sendsAway = ({ body }) => refused.push(body) > 0;
  await until(() => renews(other) && pollsAt(other).length > 0, () => `the move\n${worker.errors}`);
  await scene.ends(await scene.script([]));
  // A probe shows that the machine has stalled. Then a heartbeat may have timed out before its refusal, and the next one
  // takes its place. A probe itself is meant for one address.
  const isExcused = (body: string) =>
    refused.some(isProbe) && !workOf({ body }).poll && !workOf({ body }).reports;
  const missing = () =>
    refused.filter((body) => !isExcused(body) && !other.seen.some((seen) => seen.body === body));
  await until(() => missing().length === 0, () => `the repetition of ${missing()}`);
}

/** They use only the scene's first node. */
export const SICK_NODE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  "a worker leaves an excluded node for its next address": (scene) =>
    leavesExcludedNode(scene, "a list of addresses"),

  "a worker leaves an excluded node on new connections": (scene) =>
    leavesExcludedNode(scene, "a balancer of connections"),

  async "no poll fails while an excluded node gets every other request"(scene) {
    const balancer = await scene.balancer(scene.nodes.slice(0, 1));
    await scene.worker({ url: balancer.url, concurrency: 1 });
    const refused: number[] = [];
    let requests = 0;
    balancer.sendsAway = (seen) => {
      const { poll } = workOf(seen);
      if (++requests % 2 === 0) return false;
      if (poll !== undefined) refused.push(poll.number);
      return true;
    };
    while (refused.length < 10) await scene.ends(await scene.script([]));
    const polls = pollsAt(balancer);
    const failed = refused.slice(0, 8).filter((one) =>
      polls.indexOf(one) === polls.lastIndexOf(one)
    );
    assert.deepEqual(failed, []);

    balancer.sendsAway = () => true;
    const [from, fromMs] = [balancer.seen.length, performance.now()];
    await until(() => balancer.seen.length > from + 30, () => "further tries");
    assert.ok(performance.now() - fromMs > 1_000, "it pauses when all nodes refuse");
  },

  async "a report with a slow verdict is repeated alone, and holds up no other job"(scene) {
    const balancer = await scene.balancer(scene.nodes.slice(0, 1));
    const worker = await scene.worker({ url: balancer.url, concurrency: 2 });
    const tries = () =>
      balancer.seen.map(workOf).filter((work) => work.reports?.some(isCheckpoint));
    balancer.edits = (body) => ({
      body,
      answer(text) {
        const answer = JSON.parse(text);
        const at = workOf({ body }).reports?.findIndex(isCheckpoint) ?? -1;
        if (at >= 0) answer.verdicts[at] = { verdict: "retry", message: "not yet" };
        return JSON.stringify(answer);
      },
    });
    const slow = await scene.script([CHECKPOINT, say("stored")]);
    await until(() => tries().length >= 2, () => "a repetition");
    const from = tries().length;
    const gate = Promise.withResolvers<void>();
    balancer.holds = (seen) => workOf(seen).reports?.some(isCheckpoint) ? gate.promise : undefined;
    await until(() => tries().length > from, () => "a repetition that hangs");
    for (let left = 3; left > 0; left--) await scene.ends(await scene.script([]));
    assert.deepEqual(worker.said(slow), []);
    balancer.edits = undefined;
    gate.resolve();
    assert.deepEqual(outcomes(await scene.ends(slow)), ["ok"]);
    assert.deepEqual(tries().slice(1).filter(({ poll, reports }) => poll || reports![1]), []);
  },

  async "behind one address, a large report outlasts a heartbeat that times out"(scene) {
    const balancer = await scene.balancer(scene.nodes.slice(0, 1));
    const worker = await scene.worker({ url: balancer.url, concurrency: 1, leaseMs: 60_000 });
    const isLarge = ({ body }: Seen) => body.length > 500_000;
    let held: Promise<void> | undefined;
    balancer.holds = (seen) => isLarge(seen) ? held ??= pause(6_500) : held;
    const large = step("a", { op: "repeat", text: "x", times: 500_000 });
    await worker.says(await scene.script([large, say("stored"), UNTIL_STOPPED]), "stored");
    assert.equal(balancer.seen.filter(isLarge).length, 1);
  },

  async "a worker waits while its node sends spaces"(scene) {
    const balancer = await scene.balancer(scene.nodes.slice(0, 1));
    await scene.worker({ url: balancer.url, leaseMs: 60_000 });
    let handedOut = 0;
    balancer.prepares = (answer) => answer.includes('"jobId"') && ++handedOut === 1 ? 8 : 0;
    await scene.ends(await scene.script([]));
    assert.equal(handedOut, 1);
  },

  async "a worker moves from a slow link to the only fast one"(scene) {
    const [used, next, fast] = await withThreeAddresses(scene, LEASE_MS);
    used!.holds = next!.holds = () => pause(800);
    const fromMs = performance.now();
    await scene.script(REPORTING);
    await until(() => fast!.seen.some((one) => workOf(one).reports), () => "the move");
    if (LONG) assertSoon(scene, "left the slow link", performance.now() - fromMs);
    assert.deepEqual(pollsAt(next!), []);
  },

  async "a worker stays when all its links are slow"(scene) {
    const all = await withThreeAddresses(scene, 4_000);
    for (const balancer of all) balancer.holds = () => pause(600);
    const others = all.slice(1);
    await until(() => others.every(({ seen }) => seen.length >= 3), () => "three comparisons");
    assert.deepEqual(others.flatMap(pollsAt), []);
  },
};

/** Takes half a minute. */
export async function waitsForSlowAnswers(scene: Scene): Promise<void> {
  const balancer = await scene.balancer(scene.nodes.slice(0, 1));
  const worker = await scene.worker({ url: balancer.url, concurrency: 1, leaseMs: 60_000 });
  let isSlow = false;
  balancer.holds = (seen) => {
    isSlow ||= "reports" in workOf(seen);
    return isSlow ? pause(7_000) : undefined;
  };
  await worker.says(await scene.script([CHECKPOINT, say("stored")]), "stored");
}

/**
 * Starts a worker at the scene's last node. Call the returned function when that is frozen, with the id for a job that
 * the first node owns.
 */
export async function beforeFreeze(
  scene: Scene,
  { way, isBusy }: { readonly way: string; readonly isBusy: boolean },
): Promise<(id: string) => Promise<void>> {
  const ends = { first: scene.nodes.at(-1)!, other: scene.nodes[0]! };
  const { urls, failOver } = await WAYS[way]!(scene, ends);
  const worker = await scene.worker({ urls, concurrency: 2, leaseMs: LEASE_MS });
  await scene.ends(await scene.script([CHECKPOINT])); // This leaves idle connections.
  const held = isBusy ? await scene.script([say("start"), ...REPORTING], ONCE) : undefined;
  if (held !== undefined) await worker.says(held, "start");

  return async (id) => {
    const frozenMs = performance.now();
    let beats = 0;
    using stack = new DisposableStack();
    stack.adopt(setInterval(() => beats++, BEAT_MS), clearInterval);
    failOver();
    const { atMs } = await worker.says(await scene.script([say("start")], { id }), "start");
    assert.ok(beats <= LEAVE_BEATS, `with ${way}, a new job started after ${beats} beats`);
    if (LONG) assertSoon(scene, `with ${way}, a new job started`, atMs - frozenMs);
    await scene.ends(id);
    if (held === undefined) return;
    await pause(Math.max(0, frozenMs + LEASE_MS + 1_000 - performance.now()));
    await scene.api("DELETE", `/job/${held}`);
    assert.deepEqual(outcomes(await scene.ends(held, "cancelled")), ["cancelled"]);
  };
}
