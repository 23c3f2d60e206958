/**
 * A list of the steps that have begun, as both of a worker's threads keep it until it is sent.
 * @module
 */
import type { BegunReport } from "../../../actors/job/attempt/step_starts.ts";

export interface BegunList {
  readonly token: string;
  readonly seq: number;
  readonly steps: readonly BegunReport[];
  /** When their times were taken, ms, wall clock. */
  readonly atMs: number;
}

/** Bound before a test can replace it. */
export const wallMs: () => number = Date.now;

/** Its steps, with their times as of now. */
export function aged({ steps, atMs }: BegunList): BegunReport[] {
  const ms = Math.max(0, wallMs() - atMs);
  return steps.map((step) =>
    step.agoMs === undefined
      ? { ...step, runMs: step.runMs + ms }
      : { ...step, agoMs: step.agoMs + ms }
  );
}
