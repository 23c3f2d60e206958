/**
 * RemoteControl: which requests about jobs belong to Celery's remote control (auth/control_requests.ts).
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";
import { controlKindOf, isControlHandler } from "../../actors/queue/own_traffic.ts";
import { auditedCommandOf } from "../../services/access/celery_commands.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import type { Caller } from "../auth/access_requirements.ts";
import type { Exemption } from "../auth/control_requests.ts";

const EVENT_LOG_ID = "celery-events:";

/** For the submission of a job of remote control. */
export function submissionExemption(job: JobSpec, request: Request): Exemption {
  const command = auditedCommandOf(job);
  if (command === undefined) return "routine";
  noteForAudit(request, { command });
  return "audited";
}

/** For an update of tags, by which a revocation marks a waiting task. */
export async function markExemption(
  id: string,
  { jobs }: Caller,
  { request, isMark }: { readonly request: Request; readonly isMark: (job: JobSpec) => boolean },
): Promise<Exemption> {
  const record = await jobs.get(id);
  if (record === undefined || !isMark(record.job.spec)) return undefined;
  noteForAudit(request, { command: "revoke" });
  return "audited";
}

/** For a request about a stored job. */
export async function jobExemption(
  id: string,
  { jobs }: Caller,
  isRoutine: (job: JobSpec) => boolean,
): Promise<Exemption> {
  const record = await jobs.get(id);
  // Senders of events keep asking for their log while it has no receiver, and so doesn't exist.
  const isControl = record === undefined ? id.startsWith(EVENT_LOG_ID) : isRoutine(record.job.spec);
  return isControl ? "routine" : undefined;
}

/** For a request that remote control makes only about the log of events. Other jobs aren't read for it. */
export function eventLogExemption(
  id: string,
  caller: Caller,
  isRoutine = (job: JobSpec) => controlKindOf(job) === "events",
): Promise<Exemption> | undefined {
  return id.startsWith(EVENT_LOG_ID) ? jobExemption(id, caller, isRoutine) : undefined;
}

/** The library lists replies and revocations, and the waiting tasks that a revocation marks. */
export function listExemption(
  { name = "", queue = "" }: {
    readonly name?: string | undefined;
    readonly queue?: string | undefined;
  },
  { url }: Request,
): Exemption {
  if (isControlHandler({ name, queue })) return "routine";
  return new URL(url).searchParams.get("where") === "format=celery" ? "audited" : undefined;
}
