/**
 * OwnTraffic: the jobs that are Orrery's own, and no user's work: those of its own queues, and Celery's remote control.
 *
 * Intuition: `orrery.celery` carries commands, replies, revocations and events as jobs. They are in queues of the
 * application's namespace, and released libraries don't mark them. So they are recognised by their whole form, and a job
 * that has only their name or their queue is an ordinary one.
 *
 * Invariant: queue.OT1. A job of remote control runs no work: it is a `noop`, or a command, which only the part of a
 * Celery worker gets that takes commands.
 * @module
 */
import type { JobAmendment, JobChanges, JobSpec } from "../job/spec.ts";
import { OWN_PREFIX } from "./namespaces.ts";

export type ControlKind = "commands" | "replies" | "revocations" | "events";

type Named = Pick<JobSpec, "name" | "queue">;
type AnyJob = Pick<JobSpec, "queue" | "payload"> & Partial<JobSpec>;

/** Each start of a Celery worker invents such a name. */
const COMMAND_NAME = /^celery-control:[0-9a-f]{12}$/;
/** After any prefix. The library appends a hash to a name that it had to change. */
const CONTROL_QUEUE = /(\.pidbox|celery\.replies|celery\.revocations|celeryev)(?:-[0-9a-f]{12})?$/;
const KINDS: Readonly<Record<string, ControlKind>> = {
  ".pidbox": "commands",
  "celery.replies": "replies",
  "celery.revocations": "revocations",
  "celeryev": "events",
};

const MESSAGE = '{"message":"{';
const REVOCATION = /^\{"(?:ids":\[|stamps":\{)/;
const EVENT_LOG = `"This job's log carries Celery's events. ` +
  `It ends a minute after their last receiver."`;

/** What a queue of this name carries; undefined: it isn't named like one of remote control. */
export function controlKindOfQueue(queue: string): ControlKind | undefined {
  const end = CONTROL_QUEUE.exec(queue)?.[1];
  return end === undefined ? undefined : KINDS[end];
}

export function isCommandName(name: string): boolean {
  return COMMAND_NAME.test(name);
}

/** Tells whether remote control's jobs have this name in this queue. Whatever its payload, such a job runs no work (queue.OT1). */
export function isControlHandler({ name, queue }: Named): boolean {
  if (name !== "noop") return isCommandName(name) && controlKindOfQueue(queue) === "commands";
  return (controlKindOfQueue(queue) ?? "commands") !== "commands";
}

/** What the job is for remote control; undefined: it is another job. Only a new payload or queue changes that. */
export function controlKindOf(job: AnyJob): ControlKind | undefined {
  const { name = "", queue, payload } = job;
  if (name !== "noop" && !isCommandName(name)) return undefined;
  const owner = job.flowId ?? job.scheduleId ?? job.submittedBy ?? job.observer ?? job.uniqueKey;
  if (owner !== undefined || job.collect) return undefined;
  // The queue of events has any name that the application gives it.
  if (name === "noop" && payload === EVENT_LOG) {
    return (controlKindOfQueue(queue) ?? "events") === "events" ? "events" : undefined;
  }
  if (!isControlHandler({ name, queue })) return undefined;
  const kind = controlKindOfQueue(queue);
  return hasPayloadOf(kind, payload) ? kind : undefined;
}

function hasPayloadOf(kind: ControlKind | undefined, payload: string): boolean {
  switch (kind) {
    case "commands":
      return payload.startsWith(MESSAGE) && payload.includes('.pidbox\\"');
    case "replies":
      // The results of the backend `rpc://` have no ticket. They are users' data.
      return payload.startsWith(MESSAGE) && payload.includes('\\"ticket\\":');
    case "revocations":
      return REVOCATION.test(payload) && payload.endsWith('.pidbox"}');
    default:
      return false;
  }
}

export function isRemoteControl(job: AnyJob): boolean {
  return controlKindOf(job) !== undefined;
}

/** Tells whether webhooks and alerts leave the job out. */
export function isOwnTraffic(job: AnyJob): boolean {
  return job.queue.startsWith(OWN_PREFIX) || isRemoteControl(job);
}

/** The tag with which a revocation marks a waiting task. */
const REVOKED_TAG = "celery-revoked";

/** Tells whether these changes do no more than a revocation does to a waiting task, or a receiver to the log of events. */
export function isControlChange(
  job: JobSpec,
  { runAtMs: _time, tags, ...others }: JobChanges,
): boolean {
  if (Object.keys(others).length > 0) return false;
  if (tags === undefined) return controlKindOf(job) === "events";
  return job.name.startsWith("celery:") && job.payload.includes('"format":"celery"') &&
    tags.join(" ") === [...job.tags, REVOKED_TAG].join(" ");
}

/** Tells whether this amendment only adds events to their log. */
export function isControlAmendment(
  job: JobSpec,
  { log: _lines, ...others }: JobAmendment,
): boolean {
  return Object.keys(others).length === 0 && controlKindOf(job) === "events";
}
