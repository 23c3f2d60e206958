/**
 * AttemptHooks: the port through which a node's metrics, traces and submissions take part in workers' attempts.
 * @module
 */
import type { WorkerKey } from "../../actors/declaration/worker_handler.ts";
import type { JobRequestCall } from "../../actors/job/submitting/submit_call.ts";
import type { WaitAnswer, WaitRequest } from "../../actors/job/attempt/waits.ts";
import type {
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
} from "../../actors/job/attempt/attempt.ts";

export interface AttemptHooks {
  /** Called when an attempt begins here; returns its order, with the trace context of its span. */
  began(order: AttemptOrder): AttemptOrder;
  /** Wraps the receiver of reports. */
  reports(reports: AttemptReports): AttemptReports;
  /** The id of the job that a call submits. Throws a `SubmissionRefused`. */
  check(
    order: AttemptOrder,
    call: { call: JobRequestCall; number: number; key: WorkerKey },
  ): string;
  /** The request with the children that it asks for, or its refusal. */
  checkWaits(order: AttemptOrder, request: WaitRequest, key: WorkerKey): WaitRequest | WaitAnswer;
  /** The outcome of an attempt that returned `result` after these calls. */
  complete(
    order: AttemptOrder,
    end: { result: string; calls: readonly JobRequestCall[]; key: WorkerKey },
  ): AttemptOutcome;
}
