/**
 * ExchangeCases: what a worker's requests carry, and which of its addresses they go to.
 * @module
 */
import assert from "node:assert/strict";
import { pause } from "../../support/eventually.ts";
import type { Balancer, Seen } from "./balancer.ts";
import { until } from "./program.ts";
import { CHECKPOINT, outcomes, say, type Scene, UNTIL_STOPPED } from "./scene.ts";

interface Work {
  readonly worker: { readonly declaration?: string };
  readonly poll?: { readonly waitMs?: number };
  readonly reports?: readonly { readonly kind: string }[];
  readonly heartbeat?: object;
}

const workOf = ({ body }: Seen): Work => JSON.parse(body);
const isWork = (seen: Seen) => "poll" in workOf(seen) || "reports" in workOf(seen);

const waits = ({ poll }: Work) => (poll?.waitMs ?? 0) > 0;

/** Runs a job after the worker has been idle. Returns its polls and reports, up to the poll that waits for the next. */
async function loneJob(scene: Scene, { seen }: Balancer): Promise<Work[]> {
  const from = seen.length;
  const sent = () => seen.slice(from).filter(isWork).map(workOf);
  await scene.ends(await scene.script([]));
  await until(() => waits(sent().at(-1)!), () => "a poll that waits");
  await pause(200);
  return sent();
}

/** Runs lone jobs until three in a row have cost so many requests each. The worker learns from those before them. */
async function untilJobsCost(requests: number, scene: Scene, balancer: Balancer): Promise<void> {
  const costs: number[] = [];
  await until(
    async () =>
      costs.push((await loneJob(scene, balancer)).length) >= 3 &&
      costs.slice(-3).every((cost) => cost === requests),
    () => `${requests} for each job, but its requests were ${costs}`,
  );
}

const REFUSED_POLLS = 3;

export const EXCHANGE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "clients and workers skip interim responses"(scene) {
    const balancer = await scene.balancer();
    balancer.hints = true;
    const worker = await scene.worker({ url: balancer.url });
    const client = scene.client({ url: balancer.url });
    for (const text of ["first", "second", "third"]) {
      const job = { name: scene.name("script"), queue: scene.queue, payload: { do: [say(text)] } };
      const id = (await client.call({ call: "submit", ...job })).ok as string;
      assert.deepEqual(outcomes(await scene.ends(id)), ["ok"]);
      await worker.says(id, text);
    }
  },

  async "a poll that gets 429 waits for Retry-After, and needs no heartbeat"(scene) {
    const balancer = await scene.balancer();
    const pollsAtMs: number[] = [];
    balancer.refusalHeaders = { "retry-after": "2" };
    balancer.refuses = (seen) =>
      workOf(seen).poll && pollsAtMs.push(performance.now()) <= REFUSED_POLLS ? 429 : undefined;
    await scene.worker({ url: balancer.url, leaseMs: 3_600_000 });
    await scene.ends(await scene.script([]));
    const pausesMs = pollsAtMs.slice(1, REFUSED_POLLS + 1).map((atMs, at) => atMs - pollsAtMs[at]!);
    assert.ok(pausesMs.every((ms) => ms >= 1_900), `the pauses were ${pausesMs} ms`);
    // A worker that is stalled for seconds sends a heartbeat for that reason, but not after every poll.
    const sent = balancer.seen.map(workOf);
    const afterPolls = sent.filter((_, at) => sent[at - 1]?.poll).slice(0, REFUSED_POLLS);
    assert.ok(afterPolls.some(({ poll }) => poll), "a heartbeat has followed each refusal");
  },

  async "reports and heartbeats don't wait for the Retry-After of their poll"(scene) {
    const balancer = await scene.balancer();
    const worker = await scene.worker({ url: balancer.url, concurrency: 2 });
    const ids = await Promise.all([1, 2].map(() => scene.script([say("start"), UNTIL_STOPPED])));
    for (const id of ids) await worker.says(id, "start");
    const refused: Work[] = [];
    balancer.refusalHeaders = { "retry-after": "60" };
    balancer.refuses = (seen) => workOf(seen).poll && refused.push(workOf(seen)) ? 429 : undefined;
    const reportsAlone = () =>
      balancer.seen.map(workOf).filter(({ reports, poll }) => reports && !poll).length;
    for (const id of ids) {
      const before = reportsAlone();
      await scene.api("DELETE", `/job/${id}`); // Only a heartbeat can bring this.
      await until(() => reportsAlone() > before, () => "an end without a poll");
      await scene.ends(id, "cancelled");
    }
    worker.signal("SIGTERM");
    assert.equal(await worker.exit(), 0);
    assert.equal(refused.length, 1);
  },

  async "a job that comes alone costs its worker one request"(scene) {
    const balancer = await scene.balancer();
    balancer.streams = true;
    const worker = await scene.worker({ url: balancer.url, concurrency: 1 });
    await untilJobsCost(1, scene, balancer);
    const from = balancer.seen.length;
    worker.signal("SIGTERM");
    assert.equal(await worker.exit(), 0);
    assert.deepEqual(balancer.seen.slice(from).flatMap((seen) => workOf(seen).reports ?? []), []);
  },

  async "behind a proxy that buffers, no poll waits in a request with reports"(scene) {
    const balancer = await scene.balancer();
    await scene.worker({ url: balancer.url, concurrency: 1 });
    await untilJobsCost(2, scene, balancer);
    assert.deepEqual(balancer.seen.map(workOf).filter((work) => work.reports && waits(work)), []);
  },

  async "a worker notices a proxy that begins to buffer"(scene) {
    const balancer = await scene.balancer();
    balancer.streams = true;
    await scene.worker({ url: balancer.url, concurrency: 1 });
    await untilJobsCost(1, scene, balancer);
    balancer.streams = false;
    await untilJobsCost(2, scene, balancer);
  },

  async "a job's reports go on while the request with its neighbour's end waits"(scene) {
    const balancer = await scene.balancer();
    balancer.streams = true;
    const worker = await scene.worker({ url: balancer.url, concurrency: 2 });
    const id = await scene.script([say("start"), UNTIL_STOPPED]);
    await worker.says(id, "start");
    await untilJobsCost(1, scene, balancer);
    await scene.api("DELETE", `/job/${id}`);
    await scene.ends(id, "cancelled");
    const both = await Promise.all([1, 2].map(() => scene.script([say("start"), UNTIL_STOPPED])));
    for (const id of both) await worker.says(id, "start");
  },

  async "a worker declares its handlers once, and again to a node that asks"(scene) {
    const balancer = await scene.balancer(scene.nodes.slice(0, 1));
    const worker = await scene.worker({ url: balancer.url, concurrency: 1, leaseMs: 3_600_000 });
    const work = async () => {
      const id = await scene.script([say("start"), UNTIL_STOPPED]);
      await worker.says(id, "start");
      await scene.api("DELETE", `/job/${id}`); // Only a heartbeat can bring this.
      await worker.says(id, "stopped");
      assert.deepEqual(outcomes(await scene.ends(await scene.script([]))), ["ok"]);
    };
    await work();
    const sent = balancer.seen.map(workOf);
    const afterStart = sent.slice(sent.findIndex(({ poll }) => poll));
    assert.deepEqual(afterStart.filter(({ worker }) => !worker.declaration), []);
    const end = sent.find(({ reports }) => reports?.[0]?.kind === "completed");
    assert.ok(end?.poll, "an end and the poll for its slot share a request");

    balancer.edits = (body) => ({
      body: body.replace('"declaration":"', '"declaration":"unknown'),
      answer: (text) => text,
    });
    await work();
    assert.doesNotMatch(worker.errors, /declaration/);
  },
};

/** Heartbeats come twice a second, so more than these would pass before a poll or a report times out by itself. */
const HEARTBEATS_ALONE_MAX = 10;

/**
 * Starts a worker with two addresses, which both lead to the scene's last node. Call the returned function when that
 * node is frozen: the address that isn't in use then leads to the first node, and the worker must move there.
 */
export async function workerWithTwoAddresses(
  scene: Scene,
  state: "idle" | "busy",
): Promise<(takenOver: Promise<unknown>) => Promise<void>> {
  const targets = [scene.nodes.slice(-1), scene.nodes.slice(-1)];
  const balancers = await Promise.all(targets.map((nodes) => scene.balancer(nodes)));
  // Only the worker's first address answers for now. On a busy machine, it also tries the other one, and may move there.
  let used: number | undefined;
  balancers.forEach((balancer, at) =>
    balancer.refuses = () => (used ??= at) === at ? undefined : 503
  );
  const urls = balancers.map(({ url }) => url);
  const worker = await scene.worker({ urls, concurrency: 1, leaseMs: 2_000 });
  const reporting = Array(3_000).fill([CHECKPOINT, { op: "sleep", ms: 200 }]).flat();
  const held = state === "busy" ? await scene.script([say("start"), ...reporting]) : undefined;
  if (held !== undefined) await worker.says(held, "start");
  await until(
    () => balancers[used ?? 0]!.seen.slice(1).some((seen) => !isWork(seen)),
    () => "the worker checks that its node answers",
  );

  return async (takenOver) => {
    const unused = 1 - used!;
    const other = balancers[unused]!.seen;
    targets[unused]![0] = scene.nodes[0]!;
    balancers[unused]!.refuses = () => undefined;
    other.length = 0;
    await until(() => other.some(isWork), () => `the move\n${worker.errors}`);
    const alone = other.findIndex(isWork);
    assert.ok(
      alone <= HEARTBEATS_ALONE_MAX,
      `${scene.queue}: ${alone} heartbeats moved before the rest`,
    );
    await takenOver;
    if (held !== undefined) await scene.api("DELETE", `/job/${held}`);
    await scene.ends(await scene.script([]));
  };
}
