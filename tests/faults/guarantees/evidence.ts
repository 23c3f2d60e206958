/**
 * What the checks of the guarantees test judge, and what they report.
 * @module
 */
import type { Job } from "../../../sdk/typescript/client/api_types.ts";
import type { Application, Occurrence } from "./application.ts";
import type { Attempt } from "./attempts.ts";
import type { Payload } from "./interpreter.ts";

/** A job that runs a program. */
export type ProgramJob = Job & { readonly payload: Payload };

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Everything that is known at the end of a run. */
export interface Evidence {
  readonly application: Application;
  readonly jobs: readonly ProgramJob[];
  readonly occurrences: readonly Occurrence[];
  /** When faults were under way. */
  readonly faults: readonly Span[];
  /** The time that a node may take for what is promised "within seconds". */
  readonly patienceMs: number;
  /** What the handlers recorded of a job. */
  attemptsOf(jobId: string): readonly Attempt[];
  jobsLabelled(label: string): readonly ProgramJob[];
}

/** Reports that a guarantee was broken, such as `lost child`, and the job or request that shows it. */
export type Report = (guarantee: string, detail: string) => void;

export function isFinished({ state }: Job): boolean {
  return state === "completed" || state === "failed" || state === "cancelled";
}

/** How often the job's history has an attempt with this outcome. */
export function countOf(job: Job, outcome: Job["attempts"][number]["outcome"]): number {
  return job.attempts.filter((attempt) => attempt.outcome === outcome).length;
}

/** The job and its history on one line. */
export function describe(job: Job): string {
  const history = job.attempts.map(({ node, number, outcome, error }) =>
    `${number} on ${node} ${outcome}${error === null ? "" : ` (${error.message})`}`
  );
  const waiting = job.waiting === null ? "" : `, waiting: ${job.waiting.detail}`;
  return `${job.id} (${job.name} in ${job.queue}) is ${job.state}${waiting} [${
    history.join("; ")
  }]`;
}
