/**
 * AuditedRequest: which requests get a line in the audit log, and what it says.
 * @module
 */
import type { Context } from "../../deps.ts";
import type { Principal } from "../../services/access/permissions.ts";
import { type AccessRequirement, isWork, isWrite } from "../auth/access_requirements.ts";
import { exemptionOf } from "../auth/control_requests.ts";
import { addressOf } from "../http/connection.ts";
import type { Problem } from "../http/problem.ts";
import type { Route } from "../http/route.ts";
import { type Audit, originOf } from "./audit.ts";
import { notesOf } from "./audit_notes.ts";

/** A request that has got its response. */
interface Answered {
  readonly context: Context;
  /** Who sent it, also if it was denied; null: no valid key or session. */
  readonly principal: Principal | null;
  readonly response: Response;
  /** Why it was refused. */
  readonly problem: Problem | undefined;
}

/**
 * Writes a line for every write, and for every read by a key with `auditReads`, even if denied.
 * Requests of workers, and the routine of Celery's remote control, are written only if they are denied.
 */
export function auditRequest(
  audit: Audit,
  { id, access }: Route,
  { context, principal, response, problem }: Answered,
): void {
  if (!isAudited(access, principal) || !audit.isOn) return;
  const { path, raw } = context.req;
  // Both make thousands of requests.
  const isRoutine = isWork(access) || exemptionOf(raw) === "routine";
  if (isRoutine && response.status !== 401 && response.status !== 403) return;
  audit.record({
    who: principal?.name ?? null,
    ...(principal?.person && { subject: principal.person.subject }),
    action: id,
    target: response.headers.get("location") ?? path,
    status: response.status,
    ...(problem && { problem: problem.kind }),
    ...notesOf(raw),
    ...originOf(raw.headers, addressOf(context)),
  });
}

/** Tells whether the audit log has such a request of this caller, unless it is routine. */
export function isAudited(access: AccessRequirement, principal: Principal | null): boolean {
  return isWrite(access) || principal?.auditReads === true;
}
