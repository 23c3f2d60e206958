/**
 * Alert: when a webhook raises `webhook.paused`, and when that ends.
 *
 * A receiver that refuses only some events isn't paused, but those events will expire as well. So it raises the same
 * alert, after the same time.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { type AlertEvent, oneLine } from "../alert/event.ts";
import type { WebhookState } from "./state.ts";

/** Why the webhook is an alert; null: it is none. Whoever has paused it by hand knows already. */
export function troubleOf(
  { paused, aside, deletedAtMs }: WebhookState,
): "paused" | "refused" | null {
  if (deletedAtMs !== null || paused === "asked") return null;
  if (paused === "failing") return "paused";
  return aside.some(({ isOverdue }) => isOverdue) ? "refused" : null;
}

/** The event for a change of the webhook, if its trouble has changed. */
export function alertOf(
  { before, after }: { readonly before: WebhookState; readonly after: WebhookState },
  { id, nextVersion, nowMs }: ReducerContext,
): AlertEvent | undefined {
  const [was, is] = [troubleOf(before), troubleOf(after)];
  if (was === is) return undefined;
  const { name } = after.spec;
  const { message, ...how } = is === null ? endingOf(before, after) : beginningOf(after);
  return {
    id: `${id}/${nextVersion}/webhook.paused`,
    kind: "webhook.paused",
    subject: name,
    labels: { webhook: name },
    message: oneLine(message),
    atMs: nowMs,
    ...how,
  };
}

type News = Pick<AlertEvent, "status" | "message" | "lasts" | "closes">;

function beginningOf({ spec: { name }, paused, lastError }: WebhookState): News {
  const what = paused === null
    ? "goes on, but its receiver keeps refusing some events, which expire after three days"
    : "is paused";
  const message = `delivery to ${name} ${what}: ${lastError?.message ?? ""}`;
  return { status: "firing", lasts: true, message };
}

function endingOf(before: WebhookState, { spec: { name }, lost }: WebhookState): News {
  if (before.paused !== null) {
    return { status: "resolved", message: `delivery to ${name} is no longer paused` };
  }
  return lost > before.lost
    ? { status: "resolved", closes: true, message: `events for ${name} have expired, and are lost` }
    : {
      status: "resolved",
      message: `the refused events for ${name} were taken or skipped, or the webhook was changed`,
    };
}
