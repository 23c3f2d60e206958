/**
 * Alert: when a webhook raises `webhook.paused`, and when that ends.
 *
 * A receiver that refuses only some events isn't paused, but those events wait as well. So it raises the same
 * alert, after the same time, or at once if it refuses so many that delivery stalls.
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import { type AlertEvent, oneLine } from "../alert/event.ts";
import { isStalled, sequencesOf } from "./aside.ts";
import type { WebhookMessage } from "./messages.ts";
import { STALLED } from "./sending.ts";
import type { WebhookState } from "./state.ts";

type Trouble = "paused" | "stalled" | "refused";

/** What a message has made of a webhook. */
interface Change {
  readonly before: WebhookState;
  readonly after: WebhookState;
  readonly cause: WebhookMessage["kind"];
}

/** Why the webhook is an alert; null: it is none. Whoever has paused it by hand knows already. */
export function troubleOf(state: WebhookState): Trouble | null {
  const { paused, aside, deletedAtMs } = state;
  if (deletedAtMs !== null || paused === "asked") return null;
  if (paused === "failing") return "paused";
  if (isStalled(state)) return "stalled";
  return aside.some(({ isOverdue }) => isOverdue) ? "refused" : null;
}

/** The event for a change of the webhook, if its trouble has changed. */
export function alertOf(
  change: Change,
  { id, nextVersion, nowMs }: ReducerContext,
): AlertEvent | undefined {
  const { before, after } = change;
  const [was, is] = [troubleOf(before), troubleOf(after)];
  if (was === is) return undefined;
  const { name } = after.spec;
  const { message, ...how }: News = is === null
    ? { status: "resolved", ...endingOf(change) }
    : { status: "firing", lasts: true, message: troubleText(is, after) };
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

type Ending = Pick<AlertEvent, "message" | "closes">;

function troubleText(trouble: Trouble, { spec: { name }, lastError }: WebhookState): string {
  const reason = lastError?.message ?? "";
  if (trouble === "paused") return `delivery to ${name} is paused: ${reason}`;
  if (trouble === "stalled") {
    return `delivery to ${name} has stalled: ${reason.replace(STALLED, "")}`;
  }
  const what = `delivery to ${name} goes on, but its receiver keeps refusing some events`;
  // The last error can be that of a stall which has just ended.
  return reason.startsWith(STALLED) ? what : `${what}: ${reason}`;
}

/** The end of the alert of a webhook that was deleted or paused by hand; undefined: it is neither. */
export function endingByHand(
  { spec: { name }, paused, deletedAtMs }: WebhookState,
): Ending | undefined {
  if (deletedAtMs !== null) return { closes: true, message: `${name} was deleted` };
  if (paused !== "asked") return undefined;
  const message = `delivery to ${name} was paused by hand, and its events wait until it is resumed`;
  return { closes: true, message };
}

function endingOf({ before, after, cause }: Change): Ending {
  const byHand = endingByHand(after);
  if (byHand !== undefined) return byHand;
  const { name } = after.spec;
  if (before.paused !== null) {
    return { message: `delivery to ${name} is no longer paused: it was resumed` };
  }
  if (after.lost > before.lost) {
    return { closes: true, message: `events for ${name} were dropped, and are lost` };
  }
  if (cause === "sent") {
    return { message: `the receiver of ${name} has accepted the events that it kept refusing` };
  }
  if (cause === "seek" && sequencesOf(before.aside).some((one) => one < after.cursor)) {
    return { closes: true, message: `a replay of ${name} has skipped events that were refused` };
  }
  const how = cause === "seek" ? "replayed" : cause === "put" ? "changed" : "resumed";
  return { message: `${name} was ${how}, so its refused events are tried again` };
}
