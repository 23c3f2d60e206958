/**
 * Notification: what a channel is told of an incident, and how people read it.
 *
 * Intuition: it is the payload of the job that delivers it, so it holds nothing secret, and everything that
 * any channel wants to say. Whatever a channel does, it says of an incident the same words.
 * @module
 */
import { type AlertKind, type AlertLabels, type AlertStatus, oneLine } from "./event.ts";

/** One event of an incident, as people are shown it. */
export interface Sample {
  readonly subject: string;
  readonly message: string;
  readonly atMs: number;
  /** W3C traceparent of the job that it was about; absent: that was not traced. */
  readonly trace?: string;
}

/** What is said of an incident at one moment. */
export interface AlertNotification {
  /** Names the incident: the same for everything that is ever said of it. */
  readonly incident: string;
  /** Names the installation: others may have an incident of the same name. Absent: the channel was told without. */
  readonly installation?: string;
  /** Which time it is that the incident is open, from 1; or the second at which an outage of the store began. */
  readonly episode: number;
  readonly status: AlertStatus;
  readonly kind: AlertKind;
  readonly rule: string;
  readonly labels: AlertLabels;
  /** Events since it was opened. */
  readonly count: number;
  /** The latest of what is still wrong, and of how many. */
  readonly subjects: readonly string[];
  readonly open: number;
  readonly first: Sample;
  readonly last: Sample;
  readonly openedAtMs: number;
  readonly resolvedAtMs: number | null;
  /** True where nobody said that it is mended: there was no news of it for long. */
  readonly quieted?: true;
  /** True for one that only tries the channel out. */
  readonly test?: true;
}

/** Subjects that a notice names. */
export const SUBJECTS_SHOWN_MAX = 10;

/** The page of the dashboard that shows what `notice` is about, by the address under which people find the dashboard. */
export function linkOf(
  { kind, labels, last, test }: AlertNotification,
  publicUrl: string | null,
): string | null {
  if (publicUrl === null) return null;
  const of = (page: string, what = "") =>
    `${publicUrl}/#/${page}${encodeURIComponent(what.toWellFormed())}`;
  if (test === true) return of("alerts");
  switch (kind) {
    case "job.failed":
    case "sla.start":
    case "sla.finish":
    case "sla.cancel":
      return of("jobs/", last.subject);
    case "schedule.missed":
    case "schedule.paused":
    case "schedule.failing":
    case "schedule.blocked":
    case "schedule.undeclared":
      return labels.schedule === undefined ? of("schedules") : of("schedules/", labels.schedule);
    case "queue.backlog":
    case "failure-rate":
      return labels.queue === undefined ? of("queues") : of("jobs?queue=", labels.queue);
    case "node.lost":
    case "store.down":
    case "shard.quarantined":
      return of("cluster");
    case "connection.down":
    case "source.backlog":
      return of("connections");
    case "webhook.paused":
      return of("alerts");
  }
}

/** How bad it is, in the words that most receivers know. */
export type Severity = "critical" | "error" | "warning";

const SEVERITIES: Readonly<Record<AlertKind, Severity>> = {
  "job.failed": "error",
  "sla.start": "warning",
  "sla.finish": "warning",
  "sla.cancel": "error",
  "schedule.missed": "error",
  "schedule.paused": "error",
  "schedule.failing": "error",
  "schedule.blocked": "error",
  "schedule.undeclared": "warning",
  "queue.backlog": "warning",
  "failure-rate": "error",
  "node.lost": "critical",
  "shard.quarantined": "error",
  "webhook.paused": "error",
  "store.down": "critical",
  "connection.down": "error",
  "source.backlog": "warning",
};

/** How bad events of this kind are. */
export function severityOf(kind: AlertKind): Severity {
  return SEVERITIES[kind];
}

/** What receivers know the incident by: no other has it, nor has one of another installation. */
export function keyOf({ incident, installation }: AlertNotification): string {
  return installation === undefined ? incident : `${installation}/${incident}`;
}

/** What happened, as the beginning of a sentence. */
const HEADLINES: Readonly<Record<AlertKind, string>> = {
  "job.failed": "A job failed",
  "sla.start": "A job did not start on time",
  "sla.finish": "A job did not finish on time",
  "sla.cancel": "A job was cancelled at its deadline",
  "schedule.missed": "A scheduled run was missed",
  "schedule.paused": "A schedule was paused",
  "schedule.failing": "A schedule keeps failing",
  "schedule.blocked": "A schedule is blocked",
  "schedule.undeclared": "A schedule is no longer declared",
  "queue.backlog": "Jobs are waiting",
  "failure-rate": "Many jobs are failing",
  "node.lost": "A node is down",
  "shard.quarantined": "Stored data can't be processed",
  "webhook.paused": "A webhook was paused or keeps failing",
  "store.down": "The store is down",
  "connection.down": "A connection to a broker is down",
  "source.backlog": "Messages are waiting",
};

/** What the incident is about, and whether it is over: `Resolved: A job failed in queue mail`. */
export function headingOf({ kind, labels, status, quieted, test }: AlertNotification): string {
  const end = status === "firing" ? "" : quieted ? "Closed: " : "Resolved: ";
  if (test === true) return `${end}Test message from Orrery`;
  const queue = labels.queue === undefined ? "" : ` in queue ${labels.queue}`;
  const schedule = labels.schedule === undefined ? "" : ` (${labels.schedule})`;
  return `${end}${HEADLINES[kind]}${queue}${schedule}`;
}

/** One line: `A job failed in queue mail, 2 times: pay failed after 3 attempts …`. */
export function summaryOf(notification: AlertNotification): string {
  const { last, count, status } = notification;
  const times = count > 1 ? `, ${count} times` : "";
  const joint = status === "firing" ? ":" : ". Update:";
  return oneLine(`${headingOf(notification)}${times}${joint} ${last.message}`);
}

/** The rest, line by line: since when, what of. */
export function detailsOf(notification: AlertNotification): readonly string[] {
  const { rule, first, last, subjects, open, openedAtMs, resolvedAtMs, count, status } =
    notification;
  const more = open > subjects.length ? ` and ${open - subjects.length} more` : "";
  return [
    `Rule: ${rule} (${notification.kind})`,
    `Since: ${new Date(openedAtMs).toISOString()}`,
    ...(resolvedAtMs === null ? [] : [`Until: ${new Date(resolvedAtMs).toISOString()}`]),
    ...(count > 1
      ? [`First: ${sampleText(first)}`, `Last: ${sampleText(last)}`]
      : [`Event: ${sampleText(last)}`]),
    ...(status === "firing" && subjects.length > 0
      ? [`Affects: ${subjects.join(", ")}${more}`]
      : []),
  ];
}

function sampleText({ subject, message, atMs }: Sample): string {
  return `${new Date(atMs).toISOString()} ${subject}: ${message}`;
}
