import assert from "node:assert/strict";
import type { AttemptEnd } from "../../actors/job/state.ts";
import { jobIn, NOW_MS, runningOf, specOf } from "../../actors/job/testing/samples.ts";
import { actorId } from "../../runtime/ids.ts";
import { blameAmong } from "./blame.ts";
import { RecentAttempts } from "./recent_attempts.ts";

function ended(outcome: AttemptEnd, { queue = "red", cancelling = false, atMs = NOW_MS } = {}) {
  const worker = { id: "w", leaseMs: 1, poll: 1, isLimited: false };
  const before = {
    ...jobIn("running", { running: runningOf({ worker, cancelling }) }),
    spec: specOf({ queue }),
  };
  const attempt = {
    number: 1,
    node: "a",
    startedAtMs: atMs,
    finishedAtMs: atMs,
    outcome,
    error: null,
  };
  return {
    id: actorId(queue),
    version: 1,
    atMs,
    before,
    after: { ...before, running: null, attempts: [attempt] },
  };
}

Deno.test("RecentAttempts counts the ends of ten minutes, within a caller's namespaces", () => {
  const recent = new RecentAttempts();
  const ok = ended("ok");
  recent.changed([
    ok,
    { ...ok, after: ok.before },
    ended("lost"),
    ended("timeout"),
    ended("interrupted"),
  ]);
  recent.changed([
    ended("error", { cancelling: true }),
    ended("error", { queue: "blue", atMs: NOW_MS + 60_000 }),
  ]);
  const counts = (namespaces: string[] | null, minutes: number) => {
    const { attempts, failed, lastFailed } = recent.of("w", {
      namespaces,
      nowMs: NOW_MS + minutes * 60_000,
    });
    return [attempts, failed, lastFailed?.jobId];
  };
  assert.deepEqual(counts(null, 9), [6, 3, "blue"]);
  assert.deepEqual(counts(["red"], 9), [5, 2, "red"]);
  assert.deepEqual(counts(null, 10), [1, 1, "blue"]);
});

Deno.test("blameAmong() compares a worker with the others", () => {
  const kind = (failed: number, attempts: number, name = "a") => ({
    name,
    key: null,
    failed,
    attempts,
  });
  const judged = (failed: number, attempts: number, othersPercent: number) =>
    blameAmong([kind(failed, attempts), kind(othersPercent, 100)])([kind(failed, attempts)]);
  assert.deepEqual([judged(4, 4, 0), judged(5, 5, 0)], [false, true]);
  assert.deepEqual([judged(9, 100, 0), judged(10, 100, 0)], [false, true]);
  assert.deepEqual([judged(29, 100, 10), judged(31, 100, 10)], [false, true]);
  assert.deepEqual([judged(89, 100, 50), judged(91, 100, 50)], [false, true]);
  assert.equal(judged(100, 100, 100), false, "a broken handler is no worker's fault");
  const lone = [kind(20, 20), kind(0, 50, "b")];
  assert.equal(blameAmong(lone)(lone), false, "nor is it that of a worker which runs others well");
  const [broken, elsewhere] = [kind(20, 20), [kind(2, 2), kind(0, 500, "b")]];
  assert.equal(blameAmong([broken, ...elsewhere])([broken]), false, "nor of one with more of it");
});
