import assert from "node:assert/strict";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { BacklogService } from "./backlog_service.ts";
import { plainQueueCache } from "../testing/wiring.ts";

function setup() {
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
    workersFor: () => 0,
  });
}

Deno.test("a team gets the backlogs of its own queues only", async () => {
  const list = (queue?: string) => setup().list({ queue, namespaces: ["red"] });
  assert.deepEqual((await list()).map(({ queue }) => queue), ["red", "red.eu"]);
  await assert.rejects(list("redder"), /outside/);
});
