/**
 * Reports: the jobs that the `onFailure` of a scene's handlers creates. They are kept apart from the other jobs, so
 * that the other checks don't meet them.
 * @module
 */
import { defineJob, type JobFailure } from "../../../handler/define.ts";

export const REPORT = "report";

/** A job as the API shows it. */
interface Ended {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly [field: string]: unknown;
}

export class Reports {
  /** For the id and the time of a failure: the ids of the jobs that have reported it. */
  readonly #told = new Map<string, Set<string>>();
  /** For each end that was seen: how many reports it needs. */
  readonly #due = new Map<string, number>();

  readonly handler = defineJob({
    name: REPORT,
    queue: "reports",
    concurrencyKey: "reports",
    retention: { completed: 0 },
    run: (ctx, { id }: JobFailure) => {
      const end = `${id} ${ctx.createdAt.toISOString()}`;
      this.#told.getOrInsert(end, new Set()).add(ctx.jobId);
    },
  });

  /** Notes the ends among these jobs, of which those of the handler `name` have `onFailure`. */
  see(jobs: readonly Ended[], name: string): void {
    for (const job of jobs) {
      if (job.name !== name || job["finishedAt"] === null) continue;
      const hasFailed = job.state === "failed" ||
        job.state === "cancelled" && job["cancelledBy"] === "(deadline)";
      this.#due.set(`${job.id} ${job["finishedAt"]}`, Number(hasFailed));
    }
  }

  /** (job.OF1) */
  problems(): string[] {
    return [...this.#due].flatMap(([end, due]) => {
      const told = this.#told.get(end)?.size ?? 0;
      return told === due ? [] : `the end of ${end} has ${told} jobs of onFailure, not ${due}`;
    });
  }
}
