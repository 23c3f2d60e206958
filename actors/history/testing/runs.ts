/**
 * Runs: the changes of jobs that ran, as the history hears of them, without running any.
 * @module
 */
import type { JobState } from "../../job/state.ts";
import type { Recorder } from "../recorder.ts";

/** One attempt, and the state in which it left its job. */
export interface Run {
  readonly atMs: number;
  readonly queue: string;
  readonly name: string;
  readonly lagMs: number;
  readonly runMs: number;
  readonly state: "completed" | "failed" | "retrying";
}

/** Tells `recorder` of its start and its end; the jobs have only the fields that it reads. */
export function recordRun(recorder: Recorder, run: Run): void {
  const { atMs, lagMs, runMs, state } = run;
  const job = (state: string, running: unknown, attempts: unknown[]) =>
    ({ spec: run, createdAtMs: 0, runAtMs: 0, state, running, attempts }) as unknown as JobState;
  const outcome = state === "completed" ? "ok" : "error";
  const attempt = { outcome, startedAtMs: lagMs, finishedAtMs: lagMs + runMs };
  const running = job("running", attempt, []);
  recorder.changed([{ atMs, before: job("pending", null, []), after: running }]);
  recorder.changed([{ atMs, before: running, after: job(state, null, [attempt]) }]);
}
