/**
 * Pulses: shows a worker that its node isn't frozen while that reads large histories, which may outlast the worker's
 * time limit. They end after a while, so that a node which hangs in its store doesn't keep the worker.
 * @module
 */
import type { Clock, Timer } from "../../runtime/clock.ts";

const EVERY_MS = 1_000;
const PULSES_MAX = 10;

/** Returns the function that stops them. */
export function startPulses(clock: Clock, pulse: () => void): () => void {
  let timer: Timer | undefined;
  const next = (left: number) => {
    pulse();
    if (left > 1) timer = clock.after(EVERY_MS, () => next(left - 1));
  };
  next(PULSES_MAX);
  return () => timer?.cancel();
}
