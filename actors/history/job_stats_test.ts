import assert from "node:assert/strict";
import type { JobState } from "../job/state.ts";
import { JobStats } from "./job_stats.ts";

Deno.test("the time of a lost attempt is neither run time nor the lag of its repetition", () => {
  const attempts = [{ outcome: "lost", startedAtMs: 0, finishedAtMs: 90_000 }];
  const [first, lost, second] = [
    { state: "running", running: { startedAtMs: 0 }, attempts: [] },
    { state: "pending", running: null, attempts },
    { state: "running", running: { startedAtMs: 90_007 }, attempts },
  ].map((job) => ({ ...job, spec: {}, createdAtMs: 0, runAtMs: 0 }) as unknown as JobState);
  const stats = new JobStats();
  stats.observe({ atMs: 0, before: first!, after: lost! });
  stats.observe({ atMs: 0, before: lost!, after: second! });
  assert.deepEqual([stats.retried, stats.runTime.count, stats.lag.maxMs], [1, 0, 7]);
});
