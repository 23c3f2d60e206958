import assert from "node:assert/strict";
import { Engine } from "./engine/engine.ts";
import { insert, ME, SHARDS } from "../testing/fixtures.ts";
import { type FaultRecord, type Op, packWrites } from "./protocol.ts";
import { ThreadService } from "./thread_service.ts";

function opened(): ThreadService {
  const service = new ThreadService();
  service.call("open", { path: ":memory:", shards: SHARDS });
  return service;
}

/** Checks what a call throws for a bug: its message. */
const isBug = (thrown: unknown) => typeof thrown === "string";

Deno.test("call() opens, serves and closes", () => {
  const { call } = new ThreadService();
  assert.equal(call("open", { path: ":memory:", shards: SHARDS }), null);
  assert.deepEqual(call("apply", packWrites([insert("a"), insert("a")])), [0, 0, 1, 0]);
  assert.equal(call("close", null), null);
});

Deno.test("call() says `unavailable` before it is opened and after it is closed", () => {
  const { call } = new ThreadService();
  const lanes = () => call("lanes", { after: null, limit: 1 });
  const isUnavailable = (thrown: unknown) => (thrown as FaultRecord).code === "unavailable";
  assert.throws(lanes, isUnavailable);
  call("open", { path: ":memory:", shards: SHARDS });
  lanes();
  call("close", null);
  assert.throws(lanes, isUnavailable);
});

Deno.test("call() throws the message of a bug, and goes on serving", () => {
  const { call } = opened();
  const broken: [Op, unknown][] = [
    ["find", { kind: "job", labels: [], order: "newest", limit: 0 }],
    ["load", null],
    ["apply", ["z", "a", 0]],
  ];
  for (const [op, argument] of broken) assert.throws(() => call(op, argument), isBug);
  const renewed = call("renew", { claimant: ME, ttlMs: 1, opening: true });
  assert.equal((renewed as { kind: string }).kind, "live");
});

Deno.test("call() reopens a broken engine; sessions survive", () => {
  class Breaking extends Engine {
    isBroken = false;
    override get broken(): boolean {
      return this.isBroken;
    }
  }
  const engines: Breaking[] = [];
  const service = new ThreadService((options, before) => {
    if (engines.length === 1) {
      engines.push(engines[0] as Breaking);
      throw new Error("the disk is still away");
    }
    const engine = new Breaking(options, before);
    engines.push(engine);
    return engine;
  });
  service.call("open", { path: ":memory:", shards: SHARDS });
  service.call("renew", { claimant: ME, ttlMs: 60_000, opening: true });
  (engines[0] as Breaking).isBroken = true;
  assert.throws(() => service.call("tallies", "job"), isBug, "it can't be opened yet");
  assert.deepEqual(service.call("tallies", "job"), new Map());
  assert.equal(engines.length, 3);
  const renewed = service.call("renew", { claimant: ME, ttlMs: 60_000, opening: false });
  assert.equal((renewed as { kind: string }).kind, "live");
});
