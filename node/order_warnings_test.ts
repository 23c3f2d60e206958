import assert from "node:assert/strict";
import type { JobEvent } from "../actors/job/events.ts";
import { loadConfig } from "../config/load.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { warnOfLostPlaces } from "./lost_places.ts";
import { warnOfLimitedWeights } from "./queues.ts";

Deno.test("a node that takes places away says so once", () => {
  const lines: string[] = [];
  const { changed } = warnOfLostPlaces((_, message) => void lines.push(message));
  const eventOf = (place?: unknown) => ({ before: { place } }) as JobEvent;
  changed!([eventOf()]);
  assert.equal(lines.length, 0);
  for (const starts of [1, 2]) changed!([eventOf(), eventOf({ atMs: 0, starts })]);
  assert.equal(lines.length, 1);
  assert.match(lines[0]!, /Give all nodes the same value/);
});

Deno.test("a configured weight beside a limit is logged only if there are other nodes", async () => {
  const queues = { a: { weight: 4, concurrency: 9 }, b: { weight: 4 }, c: { concurrency: 9 } };
  const loaded = loadConfig({ args: [], env: {}, readFile: () => JSON.stringify({ queues }) });
  assert.ok(loaded.kind === "config");
  for (const isOnlyNode of [true, false]) {
    const [clock, named] = [new VirtualClock(), [] as unknown[]];
    const log: Log = (_level, _message, fields) => void named.push(fields?.["queue"]);
    warnOfLimitedWeights(loaded.config, { nodes: { isAlone: false, isOnlyNode }, clock, log });
    await clock.pass(10_000);
    assert.deepEqual(named, isOnlyNode ? [] : ["a"]);
  }
});
