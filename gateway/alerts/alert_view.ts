/**
 * AlertView: an incident as users see it.
 * @module
 */
import type { ChannelState, IncidentState } from "../../actors/alert/incident/state.ts";
import { type Sample, severityOf, SUBJECTS_SHOWN_MAX } from "../../actors/alert/notification.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import type { ChannelTest, IncidentRecord } from "../../services/alerts/alert_service.ts";

/** The JSON of an incident, as seen at `nowMs`. */
export function alertView({ id, incident, errors }: IncidentRecord, nowMs: number) {
  const { subject, status, episode, count, open, openMore, first, last } = incident;
  return {
    id,
    status: status === "firing" ? "firing" as const : "resolved" as const,
    kind: subject.kind,
    severity: severityOf(subject.kind),
    rule: subject.rule,
    labels: subject.labels,
    episode,
    count,
    open: open.length + openMore,
    subjects: open.slice(-SUBJECTS_SHOWN_MAX),
    first: first && sampleView(first),
    last: last && sampleView(last),
    openedAt: iso(incident.openedAtMs),
    resolvedAt: isoOrNull(incident.resolvedAtMs),
    silence: silenceView(incident, nowMs),
    channels: channelsView(incident, errors),
  };
}

/** What became of a test of `channel`. */
export function testView(
  channel: string,
  { jobId, state, error }: Extract<ChannelTest, { kind: "tried" }>,
) {
  const report = error && { name: error.name, message: error.message };
  return { channel, delivered: state === "completed", jobId, state, error: report };
}

function sampleView({ subject, message, atMs }: Sample) {
  return { subject, message, at: iso(atMs) };
}

function silenceView({ silence }: IncidentState, nowMs: number) {
  if (silence === null || silence.untilMs <= nowMs) return null;
  return { until: iso(silence.untilMs), note: silence.note };
}

function channelsView({ channels }: IncidentState, errors: IncidentRecord["errors"]) {
  return Object.fromEntries(
    Object.entries(channels).map(([name, channel]) => {
      const { told, atMs, job, failedJobId } = channel;
      const error = errors.get(job?.id ?? failedJobId ?? "") ?? null;
      const state = deliveryState(channel, error);
      return [name, { told, at: iso(atMs), jobId: job?.id ?? null, state, error }];
    }),
  );
}

function deliveryState({ told, job, failedAtMs }: ChannelState, error: string | null) {
  if (job !== null) return error === null ? "sending" as const : "retrying" as const;
  if (failedAtMs !== undefined) return "failed" as const;
  return told === null ? "silenced" as const : "delivered" as const;
}
