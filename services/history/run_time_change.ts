/**
 * RunTimeChange: the latest run times of a handler or queue, beside those of the period before.
 *
 * Fixed periods would hide a change that is much younger or older than their border. So the latest period goes back for
 * as long as the median stays about the same. If it always has, the attempts are divided near their middle.
 * @module
 */
import { Histogram } from "../../actors/history/histogram.ts";

/** So many attempts have a median worth comparing; of a rare handler, a quarter of all do. */
const SAMPLE_ATTEMPTS = 10;
/** A median is slower than another if it exceeds it by this factor, and by so many ms. */
const SLOWER = { factor: 1.5, ms: 5 };

export interface RunTimeChange {
  /** The first step of `recent`. */
  readonly step: number;
  readonly recent: Histogram;
  readonly before: Histogram;
  readonly isSlower: boolean;
}

/** The run times of each step, oldest first. */
type Steps = readonly (Histogram | undefined)[];

/** Null: too few steps have attempts. */
export function runTimeChange(steps: Steps): RunTimeChange | null {
  const samples = samplesOf(steps);
  if (samples.length < 2) return null;
  const latest = samples[0]!.times;
  const other = samples.findIndex(({ times }) =>
    isSlower(latest, times) || isSlower(times, latest)
  );
  const { step } = samples[(other < 0 ? Math.floor(samples.length / 2) : other) - 1]!;
  const [before, recent] = [sum(steps.slice(0, step)), sum(steps.slice(step))];
  return { step, recent, before, isSlower: isSlower(recent, before) };
}

/** Runs of steps with enough attempts, the latest first. */
function samplesOf(steps: Steps): { readonly step: number; readonly times: Histogram }[] {
  const enough = Math.min(SAMPLE_ATTEMPTS, sum(steps).count / 4);
  const samples = [];
  let times = new Histogram();
  for (let step = steps.length - 1; step >= 0; step--) {
    const own = steps[step];
    if (!own?.count) continue;
    times.add(own);
    if (times.count < enough) continue;
    samples.push({ step, times });
    times = new Histogram();
  }
  return samples;
}

function isSlower(one: Histogram, other: Histogram): boolean {
  const otherMs = other.quantile(0.5);
  return one.quantile(0.5) >= Math.max(otherMs * SLOWER.factor, otherMs + SLOWER.ms);
}

function sum(steps: Steps): Histogram {
  const all = new Histogram();
  for (const times of steps) if (times !== undefined) all.add(times);
  return all;
}
