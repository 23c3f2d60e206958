/**
 * AuditNotes: what a request's line in the audit log has beside what its route and its answer say.
 *
 * Intuition: an operation on many things says by its path neither which nor how many. Its handler notes that, before
 * the work begins and when it is done, so that a line about a failure tells what was tried.
 * @module
 */
import { AUDIT_IDS_MAX } from "../../services/limits.ts";

/** What can be noted. */
export interface AuditNotes {
  /** Which things are meant: the conditions of the request, no payload. */
  readonly filter?: Readonly<Record<string, unknown>>;
  /** The step from which they were to run again. */
  readonly fromStep?: string;
  /** The command of Celery's remote control that the request carries, such as `shutdown`. */
  readonly command?: string;
  /** Nothing was to be changed. */
  readonly dryRun?: true;
  /** How many there were, and how many it was done to. */
  readonly matched?: number;
  readonly done?: number;
  /** How many of their descendants it was done to as well. */
  readonly descendants?: number;
  /** The first of them. */
  readonly ids?: readonly string[];
}

const NOTES = new WeakMap<Request, AuditNotes>();

/** Adds `notes` to those of `request`; of ids only the first `AUDIT_IDS_MAX` are kept. */
export function noteForAudit(request: Request, notes: AuditNotes): void {
  const { ids } = notes;
  const bounded = ids === undefined ? notes : { ...notes, ids: ids.slice(0, AUDIT_IDS_MAX) };
  NOTES.set(request, { ...NOTES.get(request), ...bounded });
}

/** What was noted of `request`. */
export function notesOf(request: Request): AuditNotes | undefined {
  return NOTES.get(request);
}
