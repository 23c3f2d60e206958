/**
 * A slow node among real processes finishes its attempts, and serves what only it can. The long form has more faults,
 * and compares each with a cluster that never excludes a slow node.
 */
import assert from "node:assert/strict";
import { defineJob } from "../../handler/define.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { type JobView, untilAvailable } from "../support/client.ts";
import { ClusterRig, type RigNode } from "../support/cluster_rig.ts";
import { eventually, pause } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { LONG } from "../support/test_length.ts";

const ignore = !await hasRedis();
const LATER_MS_MAX = 10_000;

interface Scene {
  readonly rig: ClusterRig;
  readonly a: RigNode;
  /** The node that becomes slow, and its link to the store. */
  readonly b: RigNode;
  readonly storeLink: TcpProxy;
  readonly owned: AsyncDisposableStack;
  readonly excludeWhenSlow: boolean;
}

interface Case {
  readonly hasThirdNode?: boolean;
  /** The node a has no handlers. */
  readonly hasOwnHandlers?: boolean;
  /** Submits the jobs, and begins the fault. Returns the moment from which the time counts, if that isn't its start. */
  readonly play: (scene: Scene) => Promise<number | void>;
}

/** Submits jobs whose shards b owns, and waits until they run there. */
async function runOnB({ rig, b }: Scene, jobs: readonly object[]): Promise<void> {
  const ids = await rig.idsOf(b, { prefix: "long", count: jobs.length });
  await b.client.submitAll(ids.map((id, at) => ({ ...jobs[at], id })));
  for (const id of ids) await b.client.reach(id, "running");
}

const OWN_WORK: Case = {
  hasOwnHandlers: true,
  async play(scene) {
    const { rig, a, b, storeLink, owned, excludeWhenSlow } = scene;
    const worker = createWorker({
      url: b.process.url,
      handlers: [defineJob({ name: "remote", run: () => {} })],
    });
    await worker.start();
    owned.defer(() => worker.stop());
    const held = { name: "ledger", payload: { until: "end" } };
    await runOnB(scene, [held, { ...held, delivery: "at-most-once" }]);
    storeLink.delayMs = LONG ? 150 : 500;
    await eventually(async () => {
      const { state, shards, load } = (await rig.view(a)).nodes.find(({ id }) => id === "b")!;
      return !excludeWhenSlow || state === "left" && shards === 0 && load.running === 2 ||
        undefined;
    }, { what: "the exclusion of b, which still runs its two jobs" });
    const beganMs = Date.now();
    const jobs = ["ledger", "remote"].flatMap((name) =>
      Array.from({ length: 40 }, (_, at) => ({ id: `${name}-${at}`, name }))
    );
    await a.client.submitAll(jobs);
    for (
      const options of [{ id: "ordered", queue: "ordered", concurrencyKey: "k" }, {
        unique: { key: "k" },
      }]
    ) {
      const { status } = await untilAvailable(() => b.client.post({ name: "remote", ...options }));
      assert.ok(status < 300, `b has answered its client with ${status}`);
    }
    await a.client.complete(jobs);
    await rig.workspace.open("end");
    return beganMs;
  },
};

const LONG_CASES: Record<string, Case> = {
  "a job blocks it for 0.7 s at a time": {
    hasThirdNode: true,
    play: (scene) => runOnB(scene, [{ name: "blocking", payload: { ms: 60_000, blockMs: 700 } }]),
  },
  "a job of 200 s blocks it for 0.45 s at a time": {
    play: (scene) => runOnB(scene, [{ name: "blocking", payload: { ms: 200_000, blockMs: 450 } }]),
  },
  "it is stopped for 75 ms in every 100, as under a CPU limit": {
    async play(scene) {
      await runOnB(scene, [{ name: "folder", payload: { ms: 60_000 } }]);
      for (const endMs = Date.now() + 60_000; Date.now() < endMs; await pause(25)) {
        scene.b.process.signal("SIGSTOP");
        await pause(75);
        scene.b.process.signal("SIGCONT");
      }
    },
  },
  "the store's answers take 150 ms for 6 s": {
    async play(scene) {
      await runOnB(
        scene,
        Array.from({ length: 20 }, (_, at) => ({
          name: "sleep",
          payload: { ms: 14_000 },
          delivery: at < 8 ? "at-most-once" : "at-least-once",
        })),
      );
      scene.storeLink.delayMs = 150;
      await pause(6_000);
      scene.storeLink.delayMs = 0;
    },
  },
};

/** Every job must complete in one attempt. Returns how long they took, ms. */
async function endure(
  { hasThirdNode, hasOwnHandlers, play }: Case,
  { excludeWhenSlow }: { excludeWhenSlow: boolean },
): Promise<number> {
  await using owned = new AsyncDisposableStack();
  const redis = await RedisProcess.start();
  const storeLink = owned.use(new TcpProxy(() => redis.port));
  const rig = owned.use(
    await ClusterRig.on(redis, hasThirdNode ? ["b", "c"] : ["b"], {
      handlers: ["blocking"],
      inline: ["ledger", "drill"],
      config: { queues: { ordered: { perKey: { ordered: true } } } },
      excludeWhenSlow,
      storeOf: (name) => name === "b" ? `redis://127.0.0.1:${storeLink.port}` : redis.url,
    }),
  );
  await Deno.mkdir(rig.workspace.path("none"));
  const a = await rig.add("a", { args: hasOwnHandlers ? ["--handlers", "none"] : [] });
  const b = rig.nodes[0]!;
  await rig.untilBalanced();
  // The pauses of the nodes' starts would hide a short fault.
  if (LONG) await pause(15_000);
  const playedMs = Date.now();
  const beganMs = await play({ rig, a, b, storeLink, owned, excludeWhenSlow }) ?? playedMs;
  let jobs: JobView[] = [];
  await eventually(
    async () => (jobs = await a.client.list()).every(({ finishedAt }) => finishedAt) || undefined,
    {
      what: "the ends of all jobs",
      everyMs: 500,
    },
  );
  assert.deepEqual(
    jobs.filter(({ state, attempts }) => state !== "completed" || attempts.length > 1),
    [],
  );
  const tookMs = Math.max(...jobs.map(({ finishedAt }) => Date.parse(finishedAt!))) - beganMs;
  const exclusions = b.process.lines.filter(({ event }) => event === "node.excluded").length;
  if (LONG) console.log(`${jobs.length} jobs in ${tookMs} ms, ${exclusions} exclusions`);
  assert.ok(!excludeWhenSlow || exclusions > 0, "the fault must make b slow");
  return tookMs;
}

const CASES = {
  "it alone has a handler, a worker and a client": OWN_WORK,
  ...(LONG && LONG_CASES),
};

for (const [name, one] of Object.entries(CASES)) {
  Deno.test(`a slow node stops no work: ${name}`, { ignore }, async () => {
    const [tookMs, withoutMs] = await Promise.all([
      endure(one, { excludeWhenSlow: true }),
      LONG ? endure(one, { excludeWhenSlow: false }) : Infinity,
    ]);
    assert.ok(
      tookMs <= withoutMs + LATER_MS_MAX,
      `${tookMs} ms, and ${withoutMs} ms without exclusion`,
    );
  });
}
