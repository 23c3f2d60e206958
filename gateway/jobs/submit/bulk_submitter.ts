/**
 * BulkSubmitter: hands the lists of one bulk request to the job service, as far as the caller may still submit.
 *
 * Invariant: submit.BS1. Lists are submitted in the order of the calls, also when the rate limit is slow to answer.
 * @module
 */
import type { JobTrace } from "../../../actors/job/job_trace.ts";
import type { Submission } from "../../../services/jobs/service.ts";
import type { Caller } from "../../auth/access_requirements.ts";
import type { Problem } from "../../http/problem.ts";
import { failureProblem, type Unexpected } from "../../http/refusals.ts";
import { answerWarnings } from "./answer_warnings.ts";
import type { TellFate } from "./bulk_run.ts";
import { KeyStops } from "./key_stops.ts";
import { submissionProblem } from "./submission_parser.ts";

type Checks = readonly (Problem | null | Promise<Problem | null>)[];

/** One per request. */
export class BulkSubmitter {
  readonly #stops: KeyStops;
  /** Resolves when the latest list is submitted; undefined: none waits. */
  #latest: Promise<void> | undefined;

  constructor(
    private readonly options: {
      readonly caller: Pick<Caller, "jobs" | "recheck">;
      /** The trace that the jobs are part of. */
      readonly trace: JobTrace | undefined;
      readonly unexpected: Unexpected;
    },
  ) {
    this.#stops = new KeyStops(options.caller.jobs);
  }

  /** Submits a list (submit.BS1). Each job costs a token of the rate limit, and every failure becomes a problem. */
  submit(list: readonly Submission[], tell: TellFate): void {
    const checks = list.map(() => this.options.caller.recheck());
    if (this.#latest === undefined && areKnown(checks)) return this.#send(list, checks, tell);
    const sent = Promise.all([Promise.all(checks), this.#latest]).then(([refusals]) => {
      if (this.#latest === sent) this.#latest = undefined;
      this.#send(list, refusals, tell);
    });
    this.#latest = sent;
  }

  #send(list: readonly Submission[], refusals: readonly (Problem | null)[], tell: TellFate): void {
    const { caller, trace, unexpected } = this.options;
    const allowed: Submission[] = [];
    const places: number[] = [];
    list.forEach((submission, at) => {
      const { spec, naming } = submission;
      const refusal = refusals[at] ?? this.#stops.refusal(submission);
      if (refusal !== null) return tell(at, this.#stops.failed(submission, refusal));
      allowed.push(trace === undefined ? submission : { spec: { ...spec, ...trace }, naming });
      places.push(at);
    });
    caller.jobs.submitAll(allowed, (at, result) => {
      if (result instanceof Error) {
        const problem = failureProblem(result, { where: "POST /jobs", unexpected });
        tell(places[at]!, this.#stops.failed(allowed[at]!, problem));
      } else if ("record" in result) {
        tell(places[at]!, result.record.id, answerWarnings(result));
      } else tell(places[at]!, submissionProblem(result));
    });
  }
}

function areKnown(checks: Checks): checks is readonly (Problem | null)[] {
  return !checks.some((check) => check instanceof Promise);
}
