/**
 * Outbox of webhooks: one event of a job on its way to the webhooks that it is for, which live in other shards.
 *
 * Invariants: webhook.NW1. Events are committed with the change that they tell of, or not at all (outbox.OB1). webhook.NW4.
 * They reach each of their webhooks at least once, whichever nodes fail meanwhile, and after the job's events before
 * them (outbox.OB2, outbox.OB3).
 * @module
 */
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { withFields } from "../../runtime/unreadable.ts";
import { draftOfEntry, type Outbox, type OutboxRoute } from "../outbox/outbox.ts";
import { AT_ONCE } from "../outbox/timing.ts";
import { checkedEvent, WEBHOOK_KIND } from "./codec.ts";
import type { WebhookEvent } from "./event.ts";
import { webhookActorId } from "./ids.ts";
import type { WebhookMessage } from "./messages.ts";

/** How events on their way are stored. */
export const WEBHOOK_OUTBOX: Outbox = {
  kind: "news",
  title: "news",
  timing: AT_ONCE,
  check: (entry) =>
    checkedEvent(withFields(entry as WebhookOutboxEntry, { to: "array", after: "string?" }).news),
};

/** What is to be told to whom. */
export interface WebhookOutboxEntry {
  readonly news: WebhookEvent;
  /** Names of webhooks. */
  readonly to: readonly string[];
  /** The job's event before this one, which must be over first; null: there is none. */
  readonly after: ActorId | null;
}

/** Each webhook is told; who deleted one wants to hear nothing more. */
export const WEBHOOK_ROUTE: OutboxRoute<WebhookOutboxEntry, WebhookEvent> = {
  outbox: WEBHOOK_OUTBOX,
  recipient: WEBHOOK_KIND,
  items: ({ news, to }) => to.map((name) => ({ to: webhookActorId(name), item: news })),
  messageOf: (events): WebhookMessage => ({ kind: "news", events }),
  after: ({ after }) => after,
  whenMissing: () => null,
};

/** What is inserted with the change that `entry` tells of (webhook.NW1). */
export function draftOfWebhookEvent(entry: WebhookOutboxEntry): Omit<Draft, "shard"> {
  const { id, atMs } = entry.news;
  return draftOfEntry(WEBHOOK_OUTBOX, { id: actorId(id), content: entry, nowMs: atMs });
}
