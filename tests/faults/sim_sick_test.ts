import assert from "node:assert/strict";
import type { SickPlan } from "../../sim/sick/plan.ts";
import { runSick } from "../../sim/sick/run.ts";
import { textOfFailure } from "../../sim/verdict.ts";

const HEALTHY: SickPlan = {
  nodes: 3,
  sick: 0,
  store: 0,
  peers: [0, 0],
  workers: 0,
  processor: null,
  routing: "requests",
  checkEveryMs: 1_000,
  atMs: 9_000,
};

/** The fault, and why the node is excluded. */
const CASES: [string, Partial<SickPlan>, string?][] = [
  [
    "the store refuses it, and no worker uses it",
    { store: "refused", workers: "refused" },
    "store",
  ],
  ["the store is silent, and workers know its address", {
    nodes: 2,
    store: "silent",
    routing: "list",
  }, "store"],
  ["it has lost the store and its peer", {
    nodes: 2,
    store: "refused",
    peers: ["silent"],
    routing: "connections",
  }, "store"],
  ["it is 200 ms from the store", { store: 200 }, "slow"],
  [
    "it is 800 ms from the store, and no worker uses it",
    { store: 800, workers: "refused" },
    "slow",
  ],
  ["it stands still for 0.9 s of each second", { processor: { stillMs: 900, runMs: 100 } }, "slow"],
  ["its links to the others are slow", { peers: [300, 900] }, "slow"],
  ["only small messages pass to the others", { half: "small-only-peers" }, "unreachable"],
  ["its commits fail while its renewals pass", { half: "failing-commits" }, "store"],
  ["it loses a tenth of its packets to the store", { half: "lossy-store" }, "slow"],
  ["it loses a tenth of its packets to the others", { half: "lossy-peers" }, "slow"],
  ["it is in another zone", { store: 20, peers: [20, 20], workers: 20 }],
  ["it alone has free slots", { nodes: 2, store: 150, areOthersFull: true }, "slow"],
  ["a long job blocks it", { processor: { stillMs: 700, runMs: 20 }, isCausedByJob: true }, "slow"],
  ["it is 150 ms from the store for 6 s", { nodes: 2, store: 150, spikeMs: 6_000 }, "slow"],
  [
    "it alone has a handler, a worker and a client",
    { nodes: 2, store: 150, hasOwnWork: true },
    "slow",
  ],
];

for (const [name, fault, reason] of CASES) {
  Deno.test(`a sick node does no more harm than a dead one: ${name}`, async () => {
    const verdict = await runSick(1, Infinity, { ...HEALTHY, ...fault });
    assert.ok(verdict.failure === null, textOfFailure(verdict));
    const excluded = verdict.lines.join().matchAll(/(\w) has \d+ \(excluded: (\w+)/g)
      .map(([, node, why]) => `${node} ${why}`);
    assert.deepEqual([...new Set(excluded)], reason ? [`a ${reason}`] : []);
  });
}

Deno.test("a node with random faults does no more harm than a dead one", async () => {
  for (const seed of [...Array(12).keys(), 40, 121, 226, 340, 341, 353, 526, 649]) {
    const verdict = await runSick(seed, 20);
    assert.ok(verdict.failure === null, textOfFailure(verdict));
  }
});
