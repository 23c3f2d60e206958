import assert from "node:assert/strict";
import type { Entry } from "../handlers/drill.ts";
import {
  checkAlerts,
  checkBlame,
  checkRates,
  checkRepeats,
  checkSafety,
  checkStarted,
  longestGaps,
  longestWaits,
} from "./judge.ts";

function starts(kind: string, times: readonly number[], more: Partial<Entry> = {}): Entry[] {
  const usual = { what: "start", kind, attempt: 1, by: "worker", dueMs: 0, ms: 300 } as const;
  return times.map((atMs, at) => ({ ...usual, id: `j${at}`, atMs, ...more }));
}

function verdict(ledger: readonly Entry[]): string {
  const evidence = { ledger, jobs: [] };
  return [...checkSafety(evidence), ...checkRates(evidence)].map((line) => line.split(":")[0])
    .join();
}

Deno.test("the judge finds each kind of wrong start", () => {
  assert.equal(verdict(starts("worker-plain", [9, 10], { dueMs: 10 })), "1 started early");
  assert.equal(verdict(starts("folder-plain", [0], { by: "stray" })), "1 were run by a stray");
  assert.match(verdict(starts("worker-once", [0, 1], { id: "same" })), /^1 started again/);
  assert.equal(verdict(starts("folder-limited", [0, 1, 299])), "1 started over the concurrency");
  assert.equal(verdict(starts("folder-limited", [0, 1, 300])), "");
  assert.equal(verdict(starts("worker-rated", [0, 1, 2, 3, 4])), "1 started over the rate");
  assert.equal(verdict(starts("worker-rated", [0, 333, 667, 1_000, 1_333])), "");
});

Deno.test("the judge finds a pause up to the end, and one job that stands among others", () => {
  const kind = "worker-plain";
  const jobs = ["j0", "left"].map((id) => ({ id, kind, sort: "plain" as const, dueMs: 5 }));
  const evidence = { ledger: starts(kind, [10, 20, 500]), jobs };
  const gaps = longestGaps(evidence, { fromMs: 0, toMs: 100 });
  assert.equal(gaps.find((gap) => gap.kind === kind)?.ms, 80);
  assert.deepEqual(checkStarted(evidence, 5), ["1 stood still: left"]);
  assert.deepEqual(checkStarted(evidence, 4), []);
  assert.deepEqual(longestWaits(evidence, 600), [{ id: "left", ms: 595 }, { id: "j0", ms: 5 }]);
});

Deno.test("the judge finds a repeated job, also if its first attempt never began", () => {
  const repeats = (ledger: Entry[]) => checkRepeats({ ledger, jobs: [] }).join().split(":")[0];
  assert.equal(repeats(starts("worker-plain", [0, 1])), "");
  assert.equal(repeats(starts("worker-plain", [0, 1], { id: "same" })), "1 were repeated");
  assert.equal(repeats(starts("worker-plain", [0], { attempt: 2 })), "1 were repeated");
});

Deno.test("the judge finds an alert that is missing, gives another cause, or names a healthy node", () => {
  const diagnosis = { named: [["a"]], cause: /the store/ };
  const right = { node: "a", message: "it can't reach the store", atMs: 0 };
  const ofOther = { ...right, node: "b" };
  const vague = { ...right, message: "node a is down" };
  assert.deepEqual(checkAlerts([vague, right], diagnosis), []);
  assert.deepEqual(checkAlerts([ofOther], diagnosis), ["no alert named a"]);
  assert.deepEqual(checkAlerts([vague, ofOther], diagnosis), [
    "no alert about a gave the cause /the store/",
  ]);
  assert.deepEqual(checkBlame([right], diagnosis), []);
  assert.match(checkBlame([right, ofOther], diagnosis).join(), /^1 alerts named a healthy node/);
});
