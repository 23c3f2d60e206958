/**
 * Recheck: finds out from the store whether the subjects of a lasting incident are still affected.
 *
 * Events normally end an incident at once. But a resolving event goes to the incident that its labels select, and labels
 * can change: a job moves to another queue or node, a schedule gets another handler, a rule groups differently. Jobs also
 * vanish without an event when their retention ends. So an incident that has no time limit checks for itself.
 *
 * Invariant: alert.IN7. Every incident ends: after `resolveAfter` without events, or by the check of its kind.
 * @module
 */
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { decodeFlow, FLOW_KIND } from "../../flow/codec.ts";
import { decodeJob, JOB_KIND } from "../../job/codec.ts";
import { decodeSchedule } from "../../schedule/codec.ts";
import { scheduleActorId } from "../../schedule/ids.ts";
import { endingOf, type ProblemKind, problemsOf } from "../../schedule/problems.ts";
import { endingByHand, troubleOf } from "../../webhook/alert.ts";
import { decodeWebhook } from "../../webhook/codec.ts";
import { webhookActorId } from "../../webhook/ids.ts";
import type { AlertKind } from "../event.ts";
import { isMet } from "../job_alert_events.ts";
import type { ObservedMember } from "../monitor/node_monitor.ts";

/** A lost node that stays away for this long counts as removed, ms. */
const NODE_REMOVED_AFTER_MS = 86_400_000;

/** What a check may look at. */
export interface RecheckContext {
  readonly read: (id: ActorId) => Promise<Snapshot | undefined>;
  readonly members: readonly ObservedMember[];
  /** When the incident's latest event happened, ms. */
  readonly sinceMs: number;
  readonly nowMs: number;
}

/** Why a subject is no longer affected; `closes` as for events. */
interface Ending {
  readonly message: string;
  readonly closes?: true;
}

/** Resolves to null while the subject is still affected. Rejects when it can't be read. */
type Recheck = (subject: string, context: RecheckContext) => Promise<Ending | null>;

/** The check of each kind; null: its events never last, so `resolveAfter` ends its incidents (alert.IN7). */
export const RECHECKS: Readonly<Record<AlertKind, Recheck | null>> = {
  "job.failed": null,
  "sla.start": jobStarted,
  "sla.finish": null,
  "sla.cancel": null,
  "schedule.missed": scheduleSucceeded,
  "schedule.paused": scheduleResumed,
  "schedule.failing": scheduleSucceeded,
  "schedule.blocked": problemEnded("blocked"),
  "schedule.undeclared": problemEnded("undeclared"),
  "queue.backlog": null,
  "failure-rate": null,
  "node.lost": nodeBack,
  "shard.quarantined": null,
  "webhook.paused": webhookRecovered,
  "store.down": null,
  "connection.down": null,
  "source.backlog": null,
};

function deleted(subject: string): Ending {
  return { message: `${subject} was deleted`, closes: true };
}

async function jobStarted(id: string, { read }: RecheckContext): Promise<Ending | null> {
  const snapshot = await read(actorId(id));
  const job = snapshot?.kind === JOB_KIND ? decodeJob(snapshot) : undefined;
  if (job === undefined || job.purged) return deleted(id);
  return isMet("start", job) ? { message: `${id} has started or ended` } : null;
}

async function scheduleSucceeded(id: string, context: RecheckContext): Promise<Ending | null> {
  const snapshot = await context.read(scheduleActorId(id));
  const schedule = snapshot && decodeSchedule(snapshot);
  if (schedule === undefined || schedule.state === "deleted") return deleted(id);
  const run = schedule.last === null ? undefined : await context.read(actorId(schedule.last.jobId));
  if (run === undefined) {
    const message = `${id} has ended, and its last run is no longer kept`;
    return schedule.state === "ended" ? { message, closes: true } : null;
  }
  return completedAtMs(run) >= context.sinceMs ? { message: `${id} has succeeded` } : null;
}

/** -Infinity: it has not completed. */
function completedAtMs(run: Snapshot): number {
  const ended = run.kind === FLOW_KIND ? decodeFlow(run) : decodeJob(run);
  const atMs = "endedAtMs" in ended ? ended.endedAtMs : ended.finishedAtMs;
  return ended.state === "completed" ? atMs ?? -Infinity : -Infinity;
}

async function scheduleResumed(id: string, { read }: RecheckContext): Promise<Ending | null> {
  const snapshot = await read(scheduleActorId(id));
  const isPaused = snapshot !== undefined && decodeSchedule(snapshot).state === "paused";
  return isPaused ? null : { message: `${id} was resumed or deleted` };
}

function problemEnded(kind: ProblemKind): Recheck {
  return async (id, { read }) => {
    const snapshot = await read(scheduleActorId(id));
    if (snapshot === undefined) return deleted(id);
    const schedule = decodeSchedule(snapshot);
    if (problemsOf(schedule).some((problem) => problem.kind === kind)) return null;
    const { why, ...how } = endingOf(schedule, kind);
    return { message: `${id} ${why}`, ...how };
  };
}

async function webhookRecovered(name: string, { read }: RecheckContext): Promise<Ending | null> {
  const snapshot = await read(webhookActorId(name));
  if (snapshot === undefined) return deleted(name);
  const webhook = decodeWebhook(snapshot);
  if (troubleOf(webhook) !== null) return null;
  return endingByHand(webhook) ?? { message: `${name} no longer fails` };
}

function nodeBack(
  name: string,
  { members, sinceMs, nowMs }: RecheckContext,
): Promise<Ending | null> {
  // Other nodes may see it dead a little later than the one that reported it.
  const hasSettled = nowMs - sinceMs > 60_000;
  if (hasSettled && members.some((one) => one.name === name && one.state === "alive")) {
    return Promise.resolve({ message: `node ${name} is back` });
  }
  if (members.some(({ excluded }) => excluded?.subject === name)) return Promise.resolve(null);
  // A stray process is named with its place, and nobody waits for its return.
  if (hasSettled && name.includes(" ")) {
    return Promise.resolve({ message: `node ${name} has joined or ended` });
  }
  const message = `node ${name} has been away for a day and counts as removed`;
  return Promise.resolve(
    nowMs - sinceMs < NODE_REMOVED_AFTER_MS ? null : { message, closes: true },
  );
}
