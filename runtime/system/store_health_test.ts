import assert from "node:assert/strict";
import { Fault, type FaultCode } from "../fault.ts";
import { WRITE_FAULT_SHOWN_MS } from "../limits.ts";
import { StoreHealth } from "./store_health.ts";

function setup() {
  const now = { ms: 0 };
  const reported: (FaultCode | null)[] = [];
  const health = new StoreHealth({
    clock: { monotonicMs: () => now.ms },
    tell: (fault) => reported.push(fault?.code ?? null),
  });
  return { now, reported, health };
}

function fault(code: FaultCode): Fault {
  return new Fault("store.apply", code, { message: code });
}

Deno.test("StoreHealth is healthy until something fails", () => {
  const { reported, health } = setup();
  health.renewed(null);
  assert.equal(health.fault, null);
  assert.deepEqual(reported, []);
});

Deno.test("StoreHealth is unhealthy while renewals fail (system.H1), and reports it once (system.H3)", () => {
  const { now, reported, health } = setup();
  health.renewed(fault("unavailable"));
  now.ms += 10 * WRITE_FAULT_SHOWN_MS;
  health.renewed(fault("unavailable"));
  assert.equal(health.fault?.code, "unavailable");
  health.renewed(null);
  assert.equal(health.fault, null);
  assert.deepEqual(reported, ["unavailable", null]);
});

Deno.test("StoreHealth is unhealthy for a while after a failed write, although renewals succeed (system.H2)", () => {
  const { now, reported, health } = setup();
  health.writeFailed(fault("full"));
  health.renewed(null);
  assert.equal(health.fault?.code, "full");
  now.ms += WRITE_FAULT_SHOWN_MS - 1;
  health.writeFailed(fault("full"));
  now.ms += WRITE_FAULT_SHOWN_MS - 1;
  health.renewed(null);
  assert.equal(health.fault?.code, "full");
  assert.deepEqual(reported, ["full"]);
  now.ms += 1;
  assert.equal(health.fault, null);
  health.renewed(null);
  assert.deepEqual(reported, ["full", null]);
});

Deno.test("StoreHealth names the session's fault first", () => {
  const { reported, health } = setup();
  health.writeFailed(fault("full"));
  health.renewed(fault("unavailable"));
  assert.equal(health.fault?.code, "unavailable");
  assert.deepEqual(reported, ["full", "unavailable"]);
});

Deno.test("a store that fails every other write stays unhealthy (system.H2)", () => {
  let nowMs = 0;
  const told: boolean[] = [];
  const health = new StoreHealth({
    clock: { monotonicMs: () => nowMs },
    tell: (fault) => told.push(fault !== null),
  });
  for (; nowMs < 30_000; nowMs += 500) {
    health.writeFailed(new Fault("store.apply", "unavailable", { message: "away" }));
    health.committed();
  }
  assert.deepEqual(told, [true, false, true]);
});
