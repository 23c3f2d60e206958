import assert from "node:assert/strict";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { VersionGate } from "../versions/version_gate.ts";
import { BacklogService } from "./backlog_service.ts";
import { plainQueueCache } from "../testing/wiring.ts";

/** Beside a node of `version`. */
function setup(version: string) {
  const clock = new VirtualClock();
  const store = new MemoryStore(clock, { shards: 1 });
  store.tallies = () =>
    Promise.resolve(new Map(["red", "red.eu", "redder"].map((queue) => [`${queue}/pending`, 1])));
  return new BacklogService({
    clock,
    store,
    history: { visit: () => Promise.resolve() },
    jobs: {
      list: () => Promise.resolve({ records: [], cursor: null }),
      get: () => Promise.resolve(undefined),
    },
    queues: plainQueueCache([]),
    versions: new VersionGate(() => [{ node: "b", version }]),
    workersFor: () => 0,
  });
}

Deno.test("a team gets the backlogs of its own queues only", async () => {
  const list = (queue?: string) => setup("0.5.0").list({ queue, namespaces: ["red"] });
  assert.deepEqual((await list()).map(({ queue }) => queue), ["red", "red.eu"]);
  await assert.rejects(list("redder"), /outside/);
});

Deno.test("there are no rates while a node doesn't count arrivals", async () => {
  for (const [version, arrived] of [["0.4.0", undefined], ["0.5.0", 0]] as const) {
    const [backlog] = await setup(version).list({ queue: "red", namespaces: null });
    assert.equal(backlog!.traffic?.arrived, arrived);
  }
});
