/**
 * SubmissionDrafts: the jobs that a completed job's submissions come to.
 *
 * Invariants: continuation.SB1. They are inserted in the commit that completes the job which submitted them: each is
 * there exactly if that one has completed (design/child-jobs.md). continuation.SB2. They may go where the submitting job may, are
 * held to what it is, and know whose they are.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import type { Draft } from "../../../runtime/snapshot.ts";
import { draftsOfJob } from "../../deadline/job_drafts.ts";
import { draftOfJob } from "../codec.ts";
import type { JobSpec } from "../spec.ts";
import { relayJob } from "./relay.ts";
import type { Submission } from "./submission.ts";

/** The job that submits. */
export interface Parent {
  readonly id: ActorId;
  readonly spec: JobSpec;
}

/** What is inserted for `submissions` when `parent` completes at `nowMs`. */
export function draftsOfSubmissions(
  submissions: readonly Submission[],
  { parent, nowMs }: { readonly parent: Parent; readonly nowMs: number },
): readonly Omit<Draft, "shard">[] {
  return submissions.flatMap((submission) => {
    const { id, relay } = submission;
    const spec = specOfSubmission(submission, { parent, nowMs });
    if (relay === undefined) return draftsOfJob(spec, { id, nowMs });
    return draftOfJob(relayJob(spec, { id, gate: relay.gate, nowMs }), { id: relay.id, nowMs });
  });
}

/** For a job that its parent awaits: a called child, or an undo. */
export function specOfChild(
  child: Submission,
  origin: { readonly parent: Parent; readonly nowMs: number },
): JobSpec {
  const spec = specOfSubmission(child, origin);
  return child.followsPriority ? { ...spec, followsPriority: true } : spec; // (place.KP5)
}

/** (continuation.SB2) */
function specOfSubmission(
  { job, runAtMs, delayMs, trace }: Submission,
  { parent: { id, spec: parent }, nowMs }: { readonly parent: Parent; readonly nowMs: number },
): JobSpec {
  const { traceId, parentSpanId } = trace ?? parent;
  const { namespaces, limits, metadata, traceContext } = parent;
  return {
    ...(metadata !== undefined && { metadata }),
    ...(traceContext !== undefined && { traceContext }),
    ...job,
    runAtMs: runAtMs ?? nowMs + delayMs,
    traceId,
    fingerprint: null,
    submittedBy: id,
    ...(parentSpanId !== undefined && { parentSpanId }),
    ...(namespaces !== undefined && { namespaces }),
    ...(limits !== undefined && { limits }),
  };
}
