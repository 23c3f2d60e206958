/**
 * WebhookCache: the webhooks that this node knows, in memory.
 *
 * Intuition: at every transition of a job it is asked who wants to hear of it, and cannot wait for the store.
 *
 * Bound: `WEBHOOKS_MAX`, about, deleted ones included.
 * @module
 */
import { decodeWebhook, LABEL_WEBHOOK, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import type { WebhookState } from "../../actors/webhook/state.ts";
import { webhookActorId } from "../../actors/webhook/ids.ts";
import { matchesFilter } from "../../actors/webhook/filter.ts";
import type { WebhookEvent } from "../../actors/webhook/event.ts";
import {
  type Committed,
  recordsOf,
  type SettingKind,
  SettingsCache,
} from "../../runtime/actor/settings_cache_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";

const WEBHOOKS: SettingKind<Committed<WebhookState>> = {
  stored: { kind: WEBHOOK_KIND, label: LABEL_WEBHOOK },
  ...recordsOf(decodeWebhook, ({ spec }) => webhookActorId(spec.name)),
  channel: "webhook/news",
  // Alone, a node misses only a change whose outcome it didn't learn.
  rereadMs: { cluster: 2_000, alone: 15_000 },
  mayVanish: ({ state }) => state.deletedAtMs !== null,
};

/** The cache. */
export class WebhookCache {
  readonly stored: SettingsCache<Committed<WebhookState>> = new SettingsCache(WEBHOOKS, {
    changed: () => this.#order(),
  });
  #live: readonly WebhookState[] = [];

  /** False: nobody wants to hear of anything, and jobs cost nothing more. */
  get isEmpty(): boolean {
    return this.#live.length === 0;
  }

  /** Those that were not deleted, by name. */
  list(): readonly WebhookState[] {
    return this.#live;
  }

  /** The names of those that `event` is for. Cost: O(webhooks). */
  matching(event: WebhookEvent): readonly string[] {
    return this.#live.filter(({ spec }) => matchesFilter(spec.filter, event)).map(({ spec }) =>
      spec.name
    );
  }

  /** Takes in what this node has committed, and tells the others. */
  publish(snapshot: Snapshot): void {
    this.stored.publish(WEBHOOKS.read(snapshot));
  }

  #order(): void {
    const live = this.stored.all().map(({ state }) => state)
      .filter(({ deletedAtMs }) => deletedAtMs === null);
    this.#live = live.sort(({ spec: one }, { spec: other }) => one.name < other.name ? -1 : 1);
  }
}
