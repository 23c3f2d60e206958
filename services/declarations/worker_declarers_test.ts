import assert from "node:assert/strict";
import type { ConnectedWorker } from "../../dispatch/workers/registry_driver.ts";
import { WorkerDeclarers } from "./worker_declarers.ts";

Deno.test("workers that declare the same are one declarer, as old as the oldest", () => {
  const declarers = new WorkerDeclarers();
  const update = (number: number, name: string, state = "working") => {
    const worker = { id: `w${number}`, handlers: [{ name }], queues: null };
    declarers.update({ worker, state, connectedAtMs: number } as unknown as ConnectedWorker);
    return declarers.all().map(({ handlers, sinceMs }) => `${handlers[0]!.name} ${sinceMs}`);
  };
  update(2, "a");
  assert.deepEqual(update(1, "a"), ["a 1"]);
  assert.deepEqual(update(1, "b"), ["a 2", "b 1"]);
  assert.deepEqual(update(2, "a", "stopped"), ["b 1"]);
});
