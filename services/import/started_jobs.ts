/**
 * StartedJobs: what an import does with exported jobs that have started. Their steps can't come along.
 * @module
 */
import { FileError } from "./file_error.ts";
import type { FileJob } from "./job_file.ts";

export const STARTED_CHOICES = ["skip", "restart"] as const;

export type StartedChoice = typeof STARTED_CHOICES[number];

/** The job as it is imported. Throws a {@link FileError} for one that has started, unless the caller has chosen. */
export function asChosen(found: FileJob, choice: StartedChoice | undefined): FileJob {
  const { line, job, losses } = found;
  if (typeof job === "string" || !losses?.hasStarted || choice === "restart") return found;
  if (choice === "skip") {
    return { ...found, job: "has started, so it is left out: let it finish where it is" };
  }
  throw new FileError(
    `the job in line ${line} has started. It would start over without its steps, signals and ` +
      "checkpoint, so its finished steps would run again. Leave such jobs out with " +
      "--skip-started, or accept that with --restart-started",
  );
}
