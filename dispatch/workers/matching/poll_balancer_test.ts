import assert from "node:assert/strict";
import type { InstanceId } from "../../../runtime/ids.ts";
import { PollBalancer, type Source } from "./poll_balancer.ts";

const self = "a" as InstanceId;

function source(node: string, throughput: number, { isOpen = true } = {}): Source {
  return { node: node as InstanceId, throughput, isOpen };
}

/** A node whose polls have just got so many jobs. `choose` returns a letter for each poll: its node, or "-". */
function setup(jobs: number) {
  const balancer = new PollBalancer(self);
  balancer.count(jobs, 0);
  const choose = (polls: number, others: readonly Source[], { hasJobs = true } = {}) =>
    Array.from({ length: polls }, () => balancer.choose(others, { hasJobs, nowMs: 0 }) ?? "-")
      .join("");
  return { balancer, choose };
}

function countsOf(chosen: string): number[] {
  return [..."abc"].map((node) => chosen.split(node).length - 1);
}

Deno.test("a job counts half as much after a second and a half", () => {
  const { balancer } = setup(8);
  assert.equal(balancer.throughput(1_500), 4);
  balancer.count(2, 1_500);
  assert.equal(balancer.throughput(3_000), 3);
});

Deno.test("a node that is not above the mean keeps its polls", () => {
  assert.equal(setup(100).choose(9, []), "aaaaaaaaa");
  assert.equal(setup(100).choose(9, [source("b", 100), source("c", 100)]), "aaaaaaaaa");
  assert.equal(setup(100).choose(9, [source("b", 0), source("c", 300)]), "aaaaaaaaa");
});

Deno.test("with all workers at one node, the nodes take turns", () => {
  for (const jobs of [0, 1_000]) {
    const { choose } = setup(jobs);
    for (let round = 0; round < 20; round++) {
      assert.deepEqual(countsOf(choose(3, [source("b", 0), source("c", 0)])), [1, 1, 1]);
    }
  }
});

Deno.test("a surplus of polls brings the other nodes up to the mean", () => {
  const chosen = setup(199).choose(200, [source("b", 80), source("c", 20)]);
  assert.deepEqual(countsOf(chosen), [100, 20, 80]);
});

Deno.test("without jobs of its own, a node sends a poll to any that is open", () => {
  const { choose } = setup(10);
  const closed = source("b", 0, { isOpen: false });
  assert.equal(choose(3, [closed, source("c", 1_000)], { hasJobs: false }), "ccc");
  assert.equal(choose(1, [closed], { hasJobs: false }), "-");
  assert.equal(choose(1, [], { hasJobs: false }), "-");
});

Deno.test("a node that was not open gets its turns later, up to a bound", () => {
  for (const [missed, counts] of [[10, [45, 55, 0]], [1_000, [34, 66, 0]]] as const) {
    const { choose } = setup(100);
    assert.equal(choose(missed, [source("b", 0, { isOpen: false })]), "a".repeat(missed));
    assert.deepEqual(countsOf(choose(100, [source("b", 0)])), counts);
  }
});
