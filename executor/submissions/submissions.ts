/**
 * Submissions: the jobs that running attempts submit, held until the attempts end.
 *
 * Intuition: this class sits between the executor and the receiver of its reports. A submission is parsed and gets its
 * id at the call; the jobs are sent with a successful outcome, and dropped with any other. Submissions that
 * were stored with a step come here again at the start of every later attempt (steps/steps.ts).
 *
 * Invariants: executor.SU2. An attempt with a refused submission does not succeed. executor.SU3. The submissions of one
 * attempt fit into one commit. executor.SU4. Within an attempt no two submissions have one id. executor.SU5. No
 * built-in handler does something for a sandboxed handler that the latter may not do itself.
 * @module
 */
import { refusedWaits } from "../../actors/job/attempt/suspension.ts";
import type { ReportsWithSubmit } from "../../handler/inline_runner.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import { draftCountOf } from "../../actors/deadline/job_drafts.ts";
import {
  type CallOrigin,
  type JobRequestCall,
  type ReadSubmission,
  SubmissionRefused,
  type SubmitCall,
} from "../../actors/job/submitting/submit_call.ts";
import {
  type Submission,
  type SubmissionScope,
  SUBMITTED_ACTORS_MAX,
  SUBMITTED_BYTES_MAX,
  TOO_MANY_SUBMITTED,
} from "../../actors/job/submitting/submission.ts";
import { inSubmitOrder, type PlacedCall } from "../../actors/job/submitting/submit_order.ts";
import { GivenIds } from "../../actors/job/submitting/pairing.ts";
import type { WaitAnswer, WaitRequest } from "../../actors/job/attempt/waits.ts";
import { checkedRequest, type ReadCall, withChildren } from "./children.ts";
import { type PublisherOf, whyMayNotSubmit } from "./submit_permissions.ts";
import type { PermissionSet } from "../catalog/permissions.ts";
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";
import { withEnds } from "../reports.ts";
import { cut, reportOf } from "../../handler/attempt/error_report.ts";
import { utf8Bytes } from "../../runtime/json/text.ts";

interface AttemptSubmissions extends Omit<CallOrigin, "submitter"> {
  readonly submitter: SubmissionScope | undefined;
  readonly permissions: PermissionSet | null;
  /** Calls outside of steps. Those that versions up to 0.4.0 stored or sent have no `number`. */
  calls: number;
  actors: number;
  bytes: number;
  /** By id, each with the place of its call. */
  readonly submissions: Map<string, PlacedCall & { readonly submission: Submission }>;
  readonly steps: AttemptOrder["steps"];
  /** Ids of the submissions that steps of earlier attempts made; null: none. */
  restored: Set<string> | null;
  refusal: SubmissionRefused | undefined;
  /** Only in a rerun. */
  ids?: GivenIds;
}

/** An attempt that has begun. */
interface BegunAttempt {
  readonly order: AttemptOrder;
  readonly permissions: PermissionSet | null;
  /** Created when it is first needed: most attempts submit nothing. */
  record: AttemptSubmissions | undefined;
}

/** The submissions of one executor's attempts. */
export class Submissions {
  /** By token; each is removed with its attempt. */
  readonly #attempts = new ChurnMap<string, BegunAttempt>();

  /** Without `read`, no attempt can submit anything. */
  constructor(
    private readonly read: ReadSubmission | undefined,
    private readonly publisherOf?: PublisherOf,
  ) {}

  /** The attempt is about to begin; `permissions`: those of its sandbox, null when it has none. */
  begin(order: AttemptOrder, permissions: PermissionSet | null): void {
    this.#attempts.set(order.key.token, { order, permissions, record: undefined });
  }

  /** Wraps `reports`, and adds the submissions to the attempts' ends. */
  wrap(reports: AttemptReports): ReportsWithSubmit {
    const heard = withEnds(reports, (key, outcome) => {
      const attempt = this.#attempts.get(key.token);
      this.#attempts.delete(key.token);
      reports.ended(key, attempt === undefined ? outcome : this.#endOf(attempt, outcome));
    });
    return {
      ...heard,
      submit: async (key, call) => await this.#submit(this.#recordOf(key), call),
      wait: async (key, request) => {
        const checked = this.#checked(this.#recordOf(key), request);
        return "kind" in checked ? await reports.wait(key, checked) : checked;
      },
    };
  }

  /** The request of an attempt that runs elsewhere, with the children that it asks for; or its refusal. */
  check(order: AttemptOrder, request: WaitRequest): WaitRequest | WaitAnswer {
    return this.#checked(noSubmissions(order, null), request);
  }

  #checked(attempt: AttemptSubmissions, request: WaitRequest): WaitRequest | WaitAnswer {
    try {
      return checkedRequest(request, this.#readerOf(attempt));
    } catch (error) {
      return { refusal: refusalOf(error, request.kind === "undo" ? "undo" : "child") };
    }
  }

  #recordOf({ token }: AttemptKey): AttemptSubmissions {
    const begun = this.#attempts.get(token);
    if (begun === undefined) throw new Error("the attempt is over");
    return begun.record ??= noSubmissions(begun.order, begun.permissions);
  }

  #endOf({ order, permissions, record }: BegunAttempt, outcome: AttemptOutcome): AttemptOutcome {
    if (outcome.kind !== "interrupted" || outcome.waits === undefined) {
      return record === undefined ? outcome : endOf(record, outcome);
    }
    const attempt = record ?? noSubmissions(order, permissions);
    // The attempt could never complete, so it need not wait first (executor.SU2).
    if (attempt.refusal !== undefined) return endOf(attempt, { kind: "ok", result: "null" });
    try {
      return { ...outcome, waits: withChildren(outcome.waits, this.#readerOf(attempt)) };
    } catch (error) {
      return refusedWaits(refusalOf(error));
    }
  }

  #readerOf(attempt: AttemptSubmissions): ReadCall {
    const { submitter } = attempt;
    const series = submitter?.childSeries;
    const parent = submitter && series
      ? { ...attempt, submitter: { ...submitter, series } }
      : attempt;
    return (call, { unmetered }) => this.#read(parent, call, unmetered);
  }

  /** The outcome of an attempt that ran elsewhere, and returned `result` after these calls. */
  complete(
    order: AttemptOrder,
    { result, calls }: { readonly result: string; readonly calls: readonly SubmitCall[] },
  ): AttemptOutcome {
    const attempt = noSubmissions(order, null);
    try {
      for (const call of calls) this.#submit(attempt, call);
    } catch {
      // The refusal is noted, and becomes the outcome.
    }
    return endOf(attempt, { kind: "ok", result });
  }

  #submit(attempt: AttemptSubmissions, call: SubmitCall): string {
    try {
      const submission = this.#take(attempt, call);
      const earlier = attempt.submitter?.earlier;
      return earlier ? (attempt.ids ??= new GivenIds(earlier)).of(submission) : submission.id;
    } catch (error) {
      attempt.refusal ??= error as SubmissionRefused; // (executor.SU2)
      throw error;
    }
  }

  #read(attempt: AttemptSubmissions, call: JobRequestCall, unmetered = false): Submission {
    const { submitter } = attempt;
    if (this.read === undefined || submitter === undefined) {
      throw new SubmissionRefused("this attempt can't submit jobs");
    }
    if (call.step === undefined) attempt.calls++;
    const count = call.number ?? attempt.calls;
    const submission = this.read(call, { ...attempt, submitter, count, unmetered });
    const { permissions } = attempt;
    const why = permissions && whyMayNotSubmit(submission.job, permissions, this.publisherOf); // (executor.SU5)
    if (why !== null) throw new SubmissionRefused(`name: ${why}`);
    return submission;
  }

  #take(attempt: AttemptSubmissions, call: SubmitCall): Submission {
    if (call.kind === "unfit") throw new SubmissionRefused(call.problem);
    const submission = this.#read(attempt, call);
    const earlier = attempt.submissions.get(submission.id)?.submission;
    if (earlier !== undefined) {
      // New code may submit the same key elsewhere than the step that stored it: that is still one job.
      if (call.restored || attempt.restored?.delete(earlier.id)) return earlier;
      throw new SubmissionRefused(`this attempt has already submitted ${submission.id}`); // (executor.SU4)
    }
    if (call.restored) (attempt.restored ??= new Set()).add(submission.id);
    attempt.actors += draftCountOf(submission.job);
    attempt.bytes += utf8Bytes(call.payload) + utf8Bytes(call.request);
    if (attempt.actors > SUBMITTED_ACTORS_MAX || attempt.bytes > SUBMITTED_BYTES_MAX) { // (executor.SU3)
      throw new SubmissionRefused(TOO_MANY_SUBMITTED);
    }
    const { step, number = attempt.calls } = call;
    attempt.submissions.set(submission.id, { submission, ...step ? { step } : { number } });
    return submission;
  }
}

/** The record of an attempt that has submitted nothing yet. */
function noSubmissions(
  { key, submitter, trace, metadata, steps }: AttemptOrder,
  permissions: PermissionSet | null,
): AttemptSubmissions {
  return {
    jobId: key.jobId,
    submitter,
    metadata,
    permissions,
    steps,
    calls: 0,
    actors: 0,
    bytes: 0,
    restored: null,
    refusal: undefined,
    submissions: new Map(),
    ...(trace !== undefined && { traceparent: trace.parent }),
  };
}

function refusalOf(error: unknown, job = "child"): NonNullable<WaitAnswer["refusal"]> {
  const message = cut(`the ${job} job was refused: ${reportOf(error).message}`);
  return { message, retryable: error instanceof SubmissionRefused && error.retryable };
}

function endOf(
  { submissions, steps, refusal }: AttemptSubmissions,
  outcome: AttemptOutcome,
): AttemptOutcome {
  if (outcome.kind === "error" && refusal?.retryable && outcome.error.name === refusal.name) {
    return { ...outcome, retryable: true };
  }
  if (outcome.kind !== "ok") return outcome;
  if (refusal !== undefined) {
    const { name, message, retryable } = refusal;
    return { kind: "error", error: { name, message: cut(message) }, retryable };
  }
  if (submissions.size === 0) return outcome;
  const calls = inSubmitOrder(
    [...submissions.values()],
    [...steps].flatMap((step) => step[3] ?? []),
  );
  return { ...outcome, submissions: calls.map(({ submission }) => submission) };
}
