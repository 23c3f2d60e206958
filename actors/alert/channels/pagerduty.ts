/**
 * PagerDuty: a notice as an event of the Events API v2. An incident of ours is one of theirs: its key is the
 * deduplication key, so that whatever is repeated opens no second one, and the end closes it.
 * Source: developer.pagerduty.com, "PD-CEF" and "Send an Alert Event".
 * @module
 */
import { shorten } from "../../../runtime/cut.ts";
import {
  type AlertNotification,
  detailsOf,
  keyOf,
  severityOf,
  summaryOf,
} from "../notification.ts";
import { type HttpMessage, jsonMessage } from "./http_message.ts";

const SUMMARY_CHARS_MAX = 1_024;

/** The event; `routingKey` is the integration's. */
export function pagerDutyMessage(
  notification: AlertNotification,
  { url, routingKey, link = null }: {
    readonly url: string;
    readonly routingKey: string;
    readonly link?: string | null;
  },
): HttpMessage {
  const { status, kind, rule, labels, count, last, openedAtMs } = notification;
  const key = { routing_key: routingKey, dedup_key: `orrery/${keyOf(notification)}` };
  if (status === "resolved") return jsonMessage(url, { ...key, event_action: "resolve" });
  return jsonMessage(url, {
    ...key,
    event_action: "trigger",
    client: "Orrery",
    ...(link !== null && { client_url: link, links: [{ href: link, text: "Show it in Orrery" }] }),
    payload: {
      summary: shorten(summaryOf(notification), SUMMARY_CHARS_MAX),
      source: labels.node || labels.queue || labels.schedule || last.subject || "orrery",
      severity: severityOf(kind),
      timestamp: new Date(openedAtMs).toISOString(),
      component: labels.queue ?? labels.node ?? last.subject,
      group: rule,
      class: kind,
      custom_details: { ...labels, count, details: detailsOf(notification).join("\n") },
    },
  });
}
