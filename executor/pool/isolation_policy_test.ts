import assert from "node:assert/strict";
import {
  DEATH_CLEAN_RUNS,
  DEATHS_MAX,
  IsolationPolicy,
  STALL_CLEAN_RUNS,
} from "./isolation_policy.ts";

const UNNAMED = { named: false };

Deno.test("IsolationPolicy lets a handler share until it stalls or two hosts die during its runs", () => {
  const isolation = new IsolationPolicy();
  assert.equal(isolation.levelOf("a"), "shared");
  isolation.stalled("a");
  assert.equal(isolation.levelOf("a"), "own-sandbox");
  assert.equal(DEATHS_MAX, 2);
  isolation.died("b", UNNAMED);
  assert.equal(isolation.levelOf("b"), "shared");
  isolation.died("b", UNNAMED);
  assert.equal(isolation.levelOf("b"), "own-host");
  isolation.died("a", UNNAMED);
  isolation.died("a", UNNAMED);
  assert.equal(isolation.levelOf("a"), "own-host");
});

Deno.test("IsolationPolicy gives a handler that was seen to use the memory a host of its own at once", () => {
  const strikes = new IsolationPolicy();
  strikes.died("a", { named: true });
  assert.equal(strikes.levelOf("a"), "own-host");
});

Deno.test("IsolationPolicy clears a record after clean runs in isolation, and only then (executor.T2)", () => {
  const strikes = new IsolationPolicy();
  strikes.stalled("a");
  for (let run = 1; run < STALL_CLEAN_RUNS; run++) strikes.ranClean("a");
  strikes.stalled("a");
  for (let run = 1; run < STALL_CLEAN_RUNS; run++) strikes.ranClean("a");
  assert.equal(strikes.levelOf("a"), "own-sandbox");
  strikes.ranClean("a");
  assert.equal(strikes.levelOf("a"), "shared");

  strikes.died("b", UNNAMED);
  for (let run = 0; run < 2 * DEATH_CLEAN_RUNS; run++) strikes.ranClean("b");
  strikes.died("b", UNNAMED);
  assert.equal(strikes.levelOf("b"), "own-host");
  for (let run = 0; run < DEATH_CLEAN_RUNS; run++) strikes.ranClean("b");
  assert.equal(strikes.levelOf("b"), "shared");
});

Deno.test("IsolationPolicy.forget() clears one handler's record", () => {
  const strikes = new IsolationPolicy();
  for (const name of ["a", "b"]) strikes.stalled(name);
  strikes.forget("a");
  assert.deepEqual(["a", "b"].map((name) => strikes.levelOf(name)), ["shared", "own-sandbox"]);
});
