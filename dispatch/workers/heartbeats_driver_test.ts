import assert from "node:assert/strict";
import { type Members, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { settle, VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { Heartbeats } from "./heartbeats_driver.ts";
import type { Heartbeat, WorkerInfo } from "./protocol.ts";
import { WorkerRegistry } from "./registry_driver.ts";

const NODES = [..."abcd"] as InstanceId[];
const WORKER = {
  id: "w",
  key: { name: "k" },
  handlers: [],
  leaseMs: 1_000,
} as unknown as WorkerInfo;
/** Of an attempt that the node "b" has started. */
const TOKEN = "b.1/job";

/** Four nodes, named by letters. The worker sends its heartbeats to "a". */
function setup({ unreachable = "" } = {}) {
  const served = new Map<string, (body: unknown, from: object) => unknown>();
  const asked: string[] = [];
  const start = (boot: InstanceId) => {
    const calls = {
      serve: (name: string, handle: () => unknown) => served.set(boot + name, handle),
      ask(to: string, name: string, body: unknown) {
        asked.push(to);
        if (unreachable.includes(to)) throw new Error("no answer");
        return served.get(to + name)!(structuredClone(body), { boot });
      },
    };
    const registry = new WorkerRegistry(new VirtualClock(), new Nodes(boot));
    registry.requestBegan(WORKER);
    const [known, ended] = [new Set<string>(), new Set<string>()];
    const learnt: Heartbeat[] = [];
    const finishedPolls: number[] = [];
    const heartbeats = new Heartbeats({
      clock: new VirtualClock(),
      nodes: new Nodes(boot, { calls } as unknown as Members),
      peers: {
        all: () => NODES.filter((node) => node !== boot),
      },
      registry,
      leases: {
        heartbeat: (_, { held }) => ({
          known: held.filter((token) => known.has(token)),
          ended: held.filter((token) => ended.has(token)),
          stop: [],
        }),
        endUnlisted: (_, heartbeat) => void learnt.push(heartbeat),
      },
      polls: { finished: (_, number) => void finishedPolls.push(number) },
    });
    return { heartbeats, known, ended, learnt, finishedPolls };
  };
  const [a, b, c] = NODES.map(start);
  b!.known.add(TOKEN);
  /** Resolves with the other nodes that get it. */
  const beat = async (heartbeat: Partial<Heartbeat> = {}) => {
    asked.length = 0;
    await a!.heartbeats.relay(WORKER, { held: [TOKEN], finishedPoll: 1, ...heartbeat });
    return asked.splice(0).sort().join("");
  };
  return { a: a!, b: b!, c: c!, asked, beat };
}

Deno.test("a heartbeat goes only to the supervisors of its attempts, once to each", async () => {
  const { a, b, beat } = setup();
  a.known.add("a.1/here");
  b.known.add("b.2/other");
  assert.equal(await beat({ held: ["a.1/here"] }), "");
  assert.equal(await beat({ held: ["a.1/here", TOKEN, "b.2/other"] }), "b");
});

Deno.test("an attempt that was taken over is searched for once (worker.HB1)", async () => {
  const { b, c, beat } = setup();
  b.known.clear();
  c.known.add(TOKEN);
  assert.deepEqual([await beat(), await beat(), await beat()], ["bcd", "c", "c"]);
});

Deno.test("an attempt whose end was reported is not searched for", async () => {
  const { b, beat } = setup();
  b.known.clear();
  b.ended.add(TOKEN);
  assert.equal(await beat(), "b");
});

Deno.test("all nodes are asked if a token leads to none that answers (worker.HB1)", async () => {
  for (const token of [TOKEN, "gone.1/job", "nonsense"]) {
    const { a, c, asked } = setup({ unreachable: "b" });
    c.known.add(token);
    const answers = await a.heartbeats.relay(WORKER, { held: [token], finishedPoll: 1 });
    assert.deepEqual([asked.join(""), answers.flatMap(({ known }) => known)], ["bcd", [token]]);
  }
});

Deno.test("all nodes hear once that a poll has left a worker without attempts (worker.HB2)", async () => {
  const { c, beat } = setup();
  assert.deepEqual([await beat({ held: [] }), await beat({ held: [] })], ["bcd", ""]);
  assert.equal(await beat({ held: [], finishedPoll: 2 }), "bcd");
  assert.deepEqual(c.finishedPolls, [1, 2]);
});

Deno.test("all nodes hear that a worker stops, and end its polls (worker.HB2)", async () => {
  const { c, beat } = setup();
  const state = "stopping";
  assert.deepEqual([await beat(), await beat({ state }), await beat({ state })], ["b", "bcd", "b"]);
  assert.deepEqual(c.finishedPolls, [Infinity]);
  assert.equal(await beat({ state, finishedPoll: 2 }), "bcd");
  assert.equal(await beat({ state: "stopped", finishedPoll: 2 }), "bcd");
});

Deno.test("a node that inquires gets the latest heartbeat, and the next (worker.HB2, worker.HB3)", async () => {
  const { c, beat } = setup({ unreachable: "d" });
  await beat({ finishedPoll: 7 });
  c.heartbeats.inquire([WORKER.id]);
  await settle();
  assert.deepEqual(c.learnt[0], { held: [TOKEN], finishedPoll: 7 });
  assert.deepEqual([await beat({ finishedPoll: 7 }), await beat({ finishedPoll: 7 })], ["bc", "b"]);
});
