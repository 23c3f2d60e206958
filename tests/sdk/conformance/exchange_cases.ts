/**
 * ExchangeCases: what a worker's requests carry, and which of its addresses they go to.
 * @module
 */
import assert from "node:assert/strict";
import type { Seen } from "./balancer.ts";
import { until } from "./program.ts";
import { CHECKPOINT, outcomes, say, type Scene, UNTIL_STOPPED } from "./scene.ts";

interface Work {
  readonly worker: { readonly declaration?: string };
  readonly poll?: object;
  readonly reports?: readonly { readonly kind: string }[];
  readonly heartbeat?: object;
}

const workOf = ({ body }: Seen): Work => JSON.parse(body);
const isWork = (seen: Seen) => "poll" in workOf(seen) || "reports" in workOf(seen);

export const EXCHANGE_CASES: Record<string, (scene: Scene) => Promise<void>> = {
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
  let used = 0;
  balancers.forEach((balancer, at) => balancer.refuses = () => void (used = at));
  const urls = balancers.map(({ url }) => url);
  const worker = await scene.worker({ urls, concurrency: 1, leaseMs: 2_000 });
  const reporting = Array(3_000).fill([CHECKPOINT, { op: "sleep", ms: 200 }]).flat();
  const held = state === "busy" ? await scene.script([say("start"), ...reporting]) : undefined;
  if (held !== undefined) await worker.says(held, "start");
  await until(
    () => balancers[used]!.seen.slice(1).some((seen) => !isWork(seen)),
    () => "the worker checks that its node answers",
  );

  return async (takenOver) => {
    const other = balancers[1 - used]!.seen;
    targets[1 - used]![0] = scene.nodes[0]!;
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
