/**
 * Harm: compares the jobs of a run with those of the same run with the protections off.
 *
 * Invariant: sim.SN8. With the protections on, no more jobs of a stream fail, no more attempts are repeated, and the
 * stream never falls further behind than `BEHIND_MS_MAX`.
 * @module
 */
import type { Failure } from "../run.ts";
import type { JobFate } from "./checker.ts";

const BEHIND_MS_MAX = 10_000;

/** Every way in which the run with the protections did worse. Both runs have gone on until their jobs ended. */
export function harmOf(on: readonly JobFate[], off: readonly JobFate[]): Failure[] {
  return [...Map.groupBy(off, ({ stream }) => stream)].flatMap(([stream, without]) => {
    const one = figuresOf(on.filter((job) => job.stream === stream));
    const other = figuresOf(without);
    const behindMs = Math.max(
      0,
      ...other.completionsMs.map((ms, at) => (one.completionsMs[at] ?? ms) - ms),
    );
    const messages = (["uncompleted", "repeated"] as const).filter((name) =>
      one[name] > other[name]
    )
      .map((name) =>
        `${name} ${stream} jobs: ${one[name]}, and ${other[name]} without the protections`
      );
    if (behindMs > BEHIND_MS_MAX) {
      messages.push(`${stream} jobs end up to ${behindMs} ms later than without the protections`);
    }
    return messages.map((message) => ({ checker: "harm", job: null, message }));
  });
}

interface Figures {
  readonly uncompleted: number;
  readonly repeated: number;
  /** The earliest first. */
  readonly completionsMs: readonly number[];
}

function figuresOf(jobs: readonly JobFate[]): Figures {
  return {
    uncompleted: jobs.filter(({ state }) => state !== "completed").length,
    repeated: jobs.flatMap(({ startsMs }) => startsMs.slice(1)).length,
    completionsMs: jobs.flatMap(({ completedMs }) => completedMs ?? []).sort((a, b) => a - b),
  };
}
