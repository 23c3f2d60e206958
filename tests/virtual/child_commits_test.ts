/** The commits that a called child costs, on whole nodes and a virtual clock. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { delay } from "../../runtime/async.ts";
import { actorId, instanceId, type NodeName, shardOf } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { MemoryHub } from "../../runtime/transport/memory.ts";
import { VERSION } from "../../runtime/version.ts";
import { addressOf } from "../../sim/node/cluster_node.ts";
import { SHARDS, WholeNode } from "../../sim/streams/whole_node.ts";
import { Random } from "../../sim/world/random.ts";
import { eventLoopTurn, VirtualTime } from "../../sim/world/virtual_time.ts";
import { WallClock } from "../../sim/world/wall_clock.ts";
import type { Answer, Json } from "../support/protocol_node.ts";

/** Nothing else takes time, so a workflow's duration tells how many commits it has waited for. */
const COMMIT_MS = 50;

const local = defineJob({
  name: "local",
  async run(ctx, children: number) {
    for (let at = 0; at < children; at++) await ctx.call("local", 0);
  },
});

/** The last report of an attempt that does the same at a worker. */
function reportOf({ token, payload, waits }: Answer["attempts"][number]): Json {
  const known = waits?.ended.length ?? 0;
  if (known === Number(payload)) return { token, kind: "completed" };
  const call = { kind: "call", name: "remote", turn: known + 1 };
  const begin = [{ ...call, request: '{"name":"remote"}', payload: "0" }];
  return { token, kind: "waiting", known, begin, awaited: [`call:${call.turn}:remote`] };
}

async function cluster(names: readonly string[]) {
  const time = new VirtualTime(1_000_000);
  const wall = new WallClock(time);
  const clock = {
    wallMs: () => wall.nowMs(),
    monotonicMs: () => time.nowMs,
    after: time.after.bind(time),
  };
  const store = new MemoryStore(clock, { shards: SHARDS });
  const hub = new MemoryHub(clock, { fate: () => [0] });
  const calls = { commits: 0, loads: 0 };
  const load = store.load.bind(store);
  store.load = (ids, options) => {
    if (ids.some((id) => id.startsWith("job-"))) calls.loads++;
    return load(ids, options);
  };
  const nodes = names.map((node) =>
    new WholeNode({
      claimant: { node: node as NodeName, boot: instanceId(`${node}1`, VERSION) },
      time,
      wall,
      store: wrapStore(store, async (op, work) => {
        if (op !== "apply") return work();
        calls.commits++;
        await delay(COMMIT_MS, { clock });
        return work();
      }),
      cluster: names.length === 1 ? null : {
        hub,
        seeds: names.map(addressOf),
        address: addressOf(node),
        random: new Random(1).fork(node),
      },
      handlersOn: () => [local],
      log: () => {},
    })
  );
  const readyMs = time.nowMs + 3_000;
  await time.runUntil(() => time.nowMs >= readyMs);
  const post = async (node: number, path: string, body: Json) => {
    const headers = { "content-type": "application/json", prefer: "early-verdicts" };
    const init = { method: "POST", headers, body: JSON.stringify(body) };
    const response = await nodes[node]!.gateway!.fetch(
      new Request(`http://localhost${path}`, init),
    );
    const answer = await response.json();
    assert.ok(response.ok, JSON.stringify(answer));
    return answer as Answer;
  };
  const fences = await store.fences();
  /** Ids of the first node. Children have their parent's shard. */
  const ids = Array.from({ length: 50 }, (_, at) => actorId(`job-${at}`))
    .filter((id) => fences.find(({ shard }) => shard === shardOf(id, SHARDS))?.owner?.node === "a");
  async function run(name: string, children: number) {
    const [id, beganMs, before] = [ids.pop()!, time.nowMs, { ...calls }];
    void post(0, "/job", { id, name, payload: children });
    while (!(await load([id]))[0]?.index.labels.includes("state=completed")) {
      assert.ok(time.nowMs < beganMs + 10_000, "the workflow doesn't end");
      for (let turns = 0; turns < 20; turns++) await eventLoopTurn();
      await time.tick();
    }
    return {
      commits: calls.commits - before.commits,
      inSequence: (time.nowMs - beganMs) / COMMIT_MS,
      loads: calls.loads - before.loads,
    };
  }
  return {
    /** Like the libraries, it sends its reports with a poll. */
    async connectWorker(node: number) {
      const worker = { id: "w", handlers: [{ name: "remote" }], concurrency: 10 };
      for (let number = 1, reports: Json[] = [];; number++) {
        const poll = { number, free: 10, waitMs: 10_000 };
        reports = (await post(node, "/work", { worker, poll, reports })).attempts.map(reportOf);
      }
    },
    async costOfChild(name: string) {
      await run(name, 0);
      const [one, four] = [await run(name, 1), await run(name, 4)];
      const each = (what: keyof typeof one) => Math.round((four[what] - one[what]) / 3);
      return { commits: each("commits"), inSequence: each("inSequence"), loads: each("loads") };
    },
  };
}

for (const names of [["a"], ["a", "b"]]) {
  const where = names.length === 1 ? "on one node" : "in a cluster";

  Deno.test(`a child in the handlers folder takes three commits ${where}`, async () => {
    const { costOfChild } = await cluster(names);
    assert.deepEqual(await costOfChild("local"), { commits: 3, inSequence: 3, loads: 0 });
  });

  Deno.test(`a child at a worker of its owner takes three commits ${where}`, async () => {
    const { costOfChild, connectWorker } = await cluster(names);
    void connectWorker(0);
    assert.deepEqual(await costOfChild("remote"), { commits: 3, inSequence: 3, loads: 0 });
  });
}

Deno.test("a child takes five commits if the only worker waits at another node", async () => {
  const { costOfChild, connectWorker } = await cluster(["a", "b"]);
  void connectWorker(1);
  assert.deepEqual(await costOfChild("remote"), { commits: 5, inSequence: 5, loads: 0 });
});
