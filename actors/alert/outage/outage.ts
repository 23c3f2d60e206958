/**
 * Outage: what the nodes know together of one outage of the store, for one incident, and what they say of it.
 * @module
 */
import { type AlertEvent, oneLine, type SentNotice } from "../event.ts";
import { incidentId, type IncidentSubject, nameOfIncident } from "../ids.ts";
import { type AlertNotification, SUBJECTS_SHOWN_MAX } from "../notification.ts";

/** An outage that is shorter than this is nothing to tell, unless writes may be lost, ms. */
export const STORE_DOWN_MIN_MS = 3_000;

/** For the log and the alert. */
export const WRITES_IN_DOUBT =
  "the store's server was restarted or replaced, and may have lost its last writes: check for " +
  "accepted jobs that are missing, and for jobs that ran twice";

export interface Outage {
  readonly about: IncidentSubject;
  /** The same on all nodes that have compared notes. */
  readonly id: string;
  /** The affected nodes, sorted. */
  readonly nodes: readonly string[];
  /** The first and the latest time at which one of them was affected (ms, wall clock). */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Names the restart or failover of the store's server; null: none is known. */
  readonly replaced: string | null;
  /** By channel. */
  readonly sent: Readonly<Record<string, SentNotice>>;
}

/** What both know. */
export function merged(own: Outage, other: Outage): Outage {
  return {
    about: own.about,
    id: own.id < other.id ? own.id : other.id,
    nodes: [...new Set([...own.nodes, ...other.nodes])].sort(),
    sinceMs: Math.min(own.sinceMs, other.sinceMs),
    untilMs: Math.max(own.untilMs, other.untilMs),
    replaced: own.replaced ?? other.replaced,
    sent: { ...own.sent, ...other.sent },
  };
}

/** Tells whether some channel knows of it. */
export function isSent({ sent }: Outage): boolean {
  return Object.keys(sent).length > 0;
}

/** The notice while it lasts. */
export function noticeOf({ about, nodes, sinceMs }: Outage, cause: string): AlertNotification {
  const message = oneLine(`${named(nodes)} can't use the store: ${cause}`);
  const sample = { subject: nodes[0] ?? "", message, atMs: sinceMs };
  return {
    incident: nameOfIncident(incidentId(about)),
    // The incident's own count is in the store.
    episode: Math.floor(sinceMs / 1_000),
    status: "firing",
    ...about,
    count: 1,
    subjects: nodes.slice(0, SUBJECTS_SHOWN_MAX),
    open: nodes.length,
    first: sample,
    last: sample,
    openedAtMs: sinceMs,
    resolvedAtMs: null,
  };
}

/** Its beginning and its end, for its incident. */
export function eventsOf(outage: Outage): readonly AlertEvent[] {
  const { about: { kind, labels }, nodes, sinceMs, untilMs, replaced, sent } = outage;
  // Nodes may notice a quick failover one after the other.
  const id = `store/${replaced === null || isSent(outage) ? outage.id : ""}/${replaced}`;
  const seconds = Math.round((untilMs - sinceMs) / 1_000);
  const away = seconds === 0 ? [] : [`${named(nodes)} could not reach the store for ${seconds} s`];
  const doubt = replaced === null ? [] : [WRITES_IN_DOUBT];
  const event = { kind, labels, subject: nodes[0] ?? "" };
  return [{
    ...event,
    id,
    status: "firing",
    message: oneLine([...doubt, ...away].join("; ")),
    atMs: sinceMs,
    ...(isSent(outage) && { sent: { to: sent, isOutdated: replaced !== null } }),
  }, {
    ...event,
    id: `${id}/back`,
    status: "resolved",
    message: ["the store is reachable again", ...doubt].join("; "),
    atMs: untilMs,
  }];
}

function named(nodes: readonly string[]): string {
  if (nodes.length > SUBJECTS_SHOWN_MAX) return `${nodes.length} nodes`;
  return `${nodes.length === 1 ? "node" : "nodes"} ${nodes.join(", ")}`;
}
