/**
 * CeleryCommands: which command a job of Celery's remote control carries, whether the audit log needs it, and
 * whether every key may send it.
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";
import { controlKindOf } from "../../actors/queue/own_traffic.ts";

/** They only ask, or make a worker send events, which Flower repeats all day. Any other may change something. */
const ROUTINE: ReadonlySet<string> = new Set([
  ...["active", "active_queues", "clock", "conf", "memdump", "memsample", "objgraph", "ping"],
  ...["query_task", "registered", "report", "reserved", "revoked", "scheduled", "stats"],
  ...["enable_events", "heartbeat"],
]);
/** Any key with the scope `write` may cancel jobs. */
const REVOKING: ReadonlySet<string> = new Set(["revoke", "revoke_by_stamped_headers"]);
const METHOD = /^[\w.-]{1,100}$/;
const UNKNOWN = "unknown";

/** The name of the job's command; undefined: it is routine, or no command at all. */
export function auditedCommandOf(job: JobSpec): string | undefined {
  const kind = controlKindOf(job);
  if (kind === "revocations") {
    return job.payload.startsWith('{"ids"') ? "revoke" : "revoke_by_stamped_headers";
  }
  if (kind !== "commands") return undefined;
  const { method } = readCommand(job.payload);
  if (typeof method !== "string" || !METHOD.test(method)) return UNKNOWN;
  return ROUTINE.has(method) ? undefined : method;
}

/** Only workers can read it, so a node can't compare it with its header. */
export function isOpaqueCommand(job: JobSpec): boolean {
  return controlKindOf(job) === "commands" && !readCommand(job.payload).isPlain;
}

/** The name of the job's command, if that may do more than ask or revoke. */
export function changingCommandOf(job: JobSpec): string | undefined {
  const command = auditedCommandOf(job);
  return command !== undefined && REVOKING.has(command) ? undefined : command;
}

/** A node reads only plain JSON. For other bodies, the library names the method in a header, which workers check. */
function readCommand(payload: string): { readonly method: unknown; readonly isPlain: boolean } {
  try {
    const { body, headers, ...message } = JSON.parse(JSON.parse(payload).message);
    const isPlain = message["content-type"] === "application/json" &&
      message["content-encoding"] === "utf-8" && !headers.compression;
    return { method: isPlain ? JSON.parse(atob(body)).method : headers.orrery_command, isPlain };
  } catch {
    return { method: undefined, isPlain: false };
  }
}
