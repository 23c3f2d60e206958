/**
 * The feature of webhooks.
 * @module
 */
import type { Feature } from "../feature.ts";
import { ITEMS_PER_MESSAGE_MAX, storedEntries } from "../outbox/outbox.ts";
import {
  decodeEvent,
  decodeWebhook,
  deletedWebhook,
  KEPT_EVENT_KIND,
  WEBHOOK_KIND,
} from "./codec.ts";
import { isWebhookId } from "./ids.ts";
import { WEBHOOK_OUTBOX } from "./outbox.ts";

export const webhookFeature = {
  kinds: {
    [WEBHOOK_KIND]: {
      read: decodeWebhook,
      // Its events are still stored, and a new webhook of this name must not reuse their numbers.
      deleted: ({ id, version }, nowMs) =>
        deletedWebhook(id, { next: version * ITEMS_PER_MESSAGE_MAX + 1, nowMs }),
    },
    [KEPT_EVENT_KIND]: { read: decodeEvent, busy: true },
    ...storedEntries(WEBHOOK_OUTBOX),
  },
  reservedIds: [{ has: isWebhookId, rule: "must not contain @news-, nor end in @webhook" }],
} satisfies Feature;
