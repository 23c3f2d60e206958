/**
 * NotificationOf: what is said of an incident at one moment.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import type { AlertStatus } from "../event.ts";
import { nameOfIncident } from "../ids.ts";
import { type AlertNotification, type Sample, SUBJECTS_SHOWN_MAX } from "../notification.ts";
import type { IncidentState } from "./state.ts";

/** The notice that the incident `id` is open, or over; without the installation's name. */
export function notificationOf(
  state: IncidentState,
  { id, tells, nowMs }: {
    readonly id: ActorId;
    readonly tells: AlertStatus;
    readonly nowMs: number;
  },
): AlertNotification {
  const { subject, episode, count, open, openMore, first, last, openedAtMs, resolvedAtMs } = state;
  const sample = last ?? first ??
    programSample(state, { message: "no details are available", nowMs });
  return {
    incident: nameOfIncident(id),
    episode,
    status: tells,
    ...subject,
    count,
    subjects: open.slice(-SUBJECTS_SHOWN_MAX),
    open: open.length + openMore,
    first: first ?? sample,
    last: tells === "firing" && resolvedAtMs !== null ? first ?? sample : sample,
    openedAtMs,
    resolvedAtMs: tells === "firing" ? null : resolvedAtMs,
    ...(tells === "resolved" && state.quieted && { quieted: true }),
  };
}

/** What the program itself has to say of an incident. */
export function programSample(
  { subject: { kind, labels } }: IncidentState,
  { message, nowMs }: { readonly message: string; readonly nowMs: number },
): Sample {
  return { subject: labels.queue ?? kind, message, atMs: nowMs };
}
