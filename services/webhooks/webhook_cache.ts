/**
 * WebhookCache: the webhooks that this node knows, in memory.
 *
 * Intuition: at every transition of a job it is asked who wants to hear of it, and cannot wait for the store. It is
 * filled before the node starts, told of what is changed here, and read again now and then for what was changed
 * through other nodes.
 *
 * Invariant: webhooks.WB1. What is older than what is known changes nothing. Bound: `WEBHOOKS_MAX`, about, deleted ones
 * included.
 * @module
 */
import { decodeWebhook, LABEL_WEBHOOK, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import type { WebhookState } from "../../actors/webhook/state.ts";
import { webhookNameOf } from "../../actors/webhook/ids.ts";
import { matchesFilter } from "../../actors/webhook/filter.ts";
import type { WebhookEvent } from "../../actors/webhook/event.ts";
import { findPages } from "../../runtime/actor/find_driver.ts";
import { isNewer, type Revision, type Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

interface Known extends Revision {
  readonly state: WebhookState;
}

/** The cache. */
export class WebhookCache {
  readonly #known = new Map<string, Known>();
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

  /** Takes in what was committed (webhooks.WB1). */
  apply(snapshot: Snapshot): void {
    this.#take(snapshot);
    this.#order();
  }

  /** Reads every webhook. Rejects with a `Fault`, and knows what it knew then. */
  async load(system: Pick<ActorSystem, "find">): Promise<void> {
    const gone = new Set(this.#known.keys());
    const search = { kind: WEBHOOK_KIND, labels: [LABEL_WEBHOOK] };
    const forget = ({ id }: Snapshot) => void this.#known.delete(webhookNameOf(id));
    for await (const page of findPages(system, search, forget)) {
      for (const snapshot of page) gone.delete(this.#take(snapshot));
    }
    // Only what was deleted is ever swept.
    for (const name of gone) {
      if (this.#known.get(name)?.state.deletedAtMs !== null) this.#known.delete(name);
    }
    this.#order();
  }

  #take(snapshot: Snapshot): string {
    const state = decodeWebhook(snapshot);
    const { createdAtMs, version } = snapshot;
    const { name } = state.spec;
    if (isNewer(snapshot, this.#known.get(name))) {
      this.#known.set(name, { state, createdAtMs, version });
    }
    return name;
  }

  #order(): void {
    const live = [...this.#known.values()].map(({ state }) => state)
      .filter(({ deletedAtMs }) => deletedAtMs === null);
    this.#live = live.sort(({ spec: one }, { spec: other }) => one.name < other.name ? -1 : 1);
  }
}
