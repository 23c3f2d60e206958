/**
 * Harm: compares the jobs of a run with those of the same run with the protections off.
 *
 * Invariant: sim.SN8. With the protections on, no more jobs of a stream fail, no more attempts are repeated, and
 * they take at most `LATER_MS_MAX` longer: the slowest job is compared with the slowest, the next with the next.
 * @module
 */
import type { Failure } from "../run.ts";
import type { JobFate } from "./checker.ts";

const LATER_MS_MAX = 10_000;

/** Every way in which the run with the protections did worse. Both runs have gone on until their jobs ended. */
export function harmOf(on: readonly JobFate[], off: readonly JobFate[]): Failure[] {
  return [...Map.groupBy(off, ({ stream }) => stream)].flatMap(([stream, without]) => {
    const one = figuresOf(on.filter((job) => job.stream === stream));
    const other = figuresOf(without);
    const laterMs = Math.max(
      0,
      ...other.durationsMs.map((ms, at) => (one.durationsMs[at] ?? ms) - ms),
    );
    const messages = (["uncompleted", "repeated"] as const).filter((name) =>
      one[name] > other[name]
    )
      .map((name) =>
        `${name} ${stream} jobs: ${one[name]}, and ${other[name]} without the protections`
      );
    if (laterMs > LATER_MS_MAX) {
      messages.push(`${stream} jobs end up to ${laterMs} ms later than without the protections`);
    }
    return messages.map((message) => ({ checker: "harm", job: null, message }));
  });
}

interface Figures {
  readonly uncompleted: number;
  readonly repeated: number;
  /** From the due time to the completion, the longest first. */
  readonly durationsMs: readonly number[];
}

function figuresOf(jobs: readonly JobFate[]): Figures {
  return {
    uncompleted: jobs.filter(({ state }) => state !== "completed").length,
    repeated: jobs.flatMap(({ startsMs }) => startsMs.slice(1)).length,
    durationsMs: jobs.flatMap(({ completedMs, dueMs }) =>
      completedMs === undefined ? [] : completedMs - dueMs
    ).sort((a, b) => b - a),
  };
}
