/**
 * Event: what may be worth an alert, in one vocabulary, whoever noticed it.
 *
 * Intuition: an event says that something began to be wrong, or is so no longer; about what, with the
 * labels that rules choose and group by. It says nothing about who is told: that is for rules and incidents.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { shorten } from "../../runtime/cut.ts";
import type { Draft } from "../../runtime/snapshot.ts";

/** What can be alerted; rules name them in `on`. */
export type AlertKind = typeof ALERT_KINDS[number];

/** Every kind, for schemas. */
export const ALERT_KINDS = [
  /** A job failed for good; resolved when it completes after a retry by hand. Every `sla.cancel` is one too. */
  "job.failed",
  /** A job did not start in time; resolved when it starts, or ends. */
  "sla.start",
  /** A job did not end, or not succeed, in time; resolved when it has. */
  "sla.finish",
  /** A job was cancelled by its `sla.cancelAfter`; closed when it is retried or purged. */
  "sla.cancel",
  /** Fires of a schedule were missed, or its job did not succeed in time. */
  "schedule.missed",
  /** So many runs of a schedule failed in a row that it paused itself; resolved when it is resumed or deleted. */
  "schedule.paused",
  /** `alertAfterFailures` runs of a schedule failed in a row; resolved by its next successful run. */
  "schedule.failing",
  /** The times of a schedule keep passing without a run; resolved when nothing blocks it any more. */
  "schedule.blocked",
  /** No code declares an active schedule any more; resolved when some does. */
  "schedule.undeclared",
  /** Too many due jobs of a queue wait, or the first of them for too long. */
  "queue.backlog",
  /** Too large a part of the jobs that end fail. */
  "failure-rate",
  /** A node died or takes no part; resolved when one of its name does. */
  "node.lost",
  /** An actor cannot be loaded, or crashes on everything: it is left alone for a while. */
  "shard.quarantined",
  /** A webhook's receiver failed for too long and is sent nothing more, or has refused some events for as long. */
  "webhook.paused",
  /** The store is out of reach, or may have lost writes; resolved when it is back. */
  "store.down",
  /** A node can't reach a broker, or one of its sources can't read; resolved when it can. */
  "connection.down",
  /** Too many messages wait in the broker for a source. */
  "source.backlog",
] as const;

/** What rules match and group by. */
export type LabelName = typeof LABEL_NAMES[number];

/** Every label, for schemas. */
export const LABEL_NAMES = ["queue", "name", "schedule", "node", "webhook", "connection"] as const;

/** The labels that an event has. */
export type AlertLabels = { readonly [Name in LabelName]?: string };

/** Whether something is wrong, or no longer. */
export type AlertStatus = "firing" | "resolved";

/** One event. */
export interface AlertEvent {
  /** An event that is told twice counts once. */
  readonly id: string;
  readonly kind: AlertKind;
  readonly status: AlertStatus;
  /** True: it is wrong until an event says otherwise, however long nothing is heard. */
  readonly lasts?: true;
  /** True for an end without a repair, such as a deletion: the incident is "Closed" instead of "Resolved". */
  readonly closes?: true;
  /** The same is also told as an event of this kind. Rules for that kind hear only that one. */
  readonly yieldsTo?: AlertKind;
  /** What it is about: the id of a job or schedule, the name of a queue or node. */
  readonly subject: string;
  readonly labels: AlertLabels;
  /** The job's tags, for rules to match; absent: none. */
  readonly tags?: readonly string[];
  /** For people, one line. */
  readonly message: string;
  /** When it happened (ms, wall clock). */
  readonly atMs: number;
  /** W3C traceparent of the job that it is about; absent: that is not traced. */
  readonly trace?: string;
  /** The channels that were told of it without the store; `isOutdated`: the message says more than they heard. */
  readonly sent?: {
    readonly to: Readonly<Record<string, SentNotice>>;
    readonly isOutdated: boolean;
  };
}

/** By what a receiver knows a notice that no job has sent; see `ChannelState`. */
export interface SentNotice {
  readonly asEpisode: number;
  readonly installation?: string;
  readonly keys?: readonly string[];
}

/** Returns what a transition must insert to report its events: at most one outbox entry. Call it once per transition. */
export type ReportEvents = (
  events: readonly AlertEvent[],
  context: Pick<ReducerContext, "id" | "nextVersion" | "nowMs">,
) => readonly Omit<Draft, "shard">[];

/** What ended in a queue on one node since it was last told: what failure rates are reckoned from. */
export interface EndCounts {
  readonly queue: string;
  /** Jobs that completed, and that failed for good. */
  readonly ok: number;
  readonly failed: number;
}

/** Longest message of an event, characters; the rest is cut. */
const MESSAGE_CHARS_MAX = 500;

/** `text` on one line, within {@link MESSAGE_CHARS_MAX}. */
export function oneLine(text: string): string {
  return shorten(text.replaceAll(/\s+/g, " ").trim(), MESSAGE_CHARS_MAX);
}
