/**
 * QueueSettingsCache: what this node knows of its queues' settings, in memory.
 *
 * Intuition: the dispatcher asks at every start whether a queue is paused or full, and cannot wait for
 * the store. The cache answers at once; it is filled from the store at the start of the node, and told
 * of every change as soon as that is committed, so that a pause works on the next start.
 *
 * Bound: it holds the configured queues and those that were ever set, nothing per job.
 * Not here: how settings are kept (actors/queue), who obeys them (the dispatcher).
 * @module
 */
import { RELAY_QUEUE } from "../../actors/job/submitting/relay.ts";
import {
  decodeQueue,
  LABEL_SETTINGS,
  pausedQueue,
  QUEUE_KIND,
  queueId,
  sameSettings,
} from "../../actors/queue/behaviour.ts";
import { NamedPauses } from "../../actors/queue/named_pauses.ts";
import { covers, namespacesOver, OWN_PREFIX } from "../../actors/queue/namespaces.ts";
import { inheritOf } from "../../actors/queue/overrides.ts";
import { isQueuePattern, patternOver, queuePattern } from "../../actors/queue/pauses.ts";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { type SettingKind, SettingsCache } from "../../runtime/actor/settings_cache_driver.ts";
import { cooldownOf } from "../../actors/timed_pause/state.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { QueueSettings } from "./service.ts";

/** Told of settings, and of the version of them: 0 for those of the configuration. */
type Listener = (settings: QueueSettings, version: number) => void;

/** The settings of a queue of which nobody said anything. */
export function defaultQueueSettings(name: string): QueueSettings {
  const inherit = !isQueuePattern(name) && !name.startsWith(OWN_PREFIX);
  return {
    name,
    paused: false,
    ...UNLIMITED,
    perKey: inherit ? { ...UNLIMITED, inherit } : UNLIMITED,
  };
}

/** How many jobs of a namespace's queues run at once. */
export interface NamespaceSlots {
  readonly name: string;
  readonly slots: number;
}

/** A queue's settings as of one commit. */
interface QueueRevision {
  readonly settings: QueueSettings;
  readonly version: number;
}

const QUEUES: SettingKind<QueueRevision> = {
  stored: { kind: QUEUE_KIND, label: LABEL_SETTINGS },
  read: (snapshot) => ({ settings: decodeQueue(snapshot), version: snapshot.version }),
  // A queue's record is never deleted, so its version tells all.
  revisionOf: ({ settings, version }) => ({ id: queueId(settings.name), createdAtMs: 0, version }),
  channel: "queue/settings",
  rereadMs: { cluster: 5_000 },
};

/** The cache. `configured`: the queues of the configuration; what was set later goes before it. */
export class QueueSettingsCache {
  readonly stored: SettingsCache<QueueRevision> = new SettingsCache(QUEUES, {
    changed: (changes) => changes.forEach(([, after]) => after && this.#take(after)),
    // The queue may have been paused or limited, so none of its jobs start.
    unreadable: ({ id, version }) => ({ settings: pausedQueue(id), version }),
  });
  readonly pauses: NamedPauses = new NamedPauses();
  readonly #configured: ReadonlyMap<string, QueueSettings>;
  readonly #settings: Map<string, QueueSettings>;
  readonly #pausedPatterns = this.pauses.pausedPatterns;
  readonly #listeners = new Set<Listener>();

  constructor(
    configured: readonly QueueSettings[],
    private readonly namespaces: readonly NamespaceSlots[],
  ) {
    this.#configured = new Map(configured.map((settings) => [settings.name, settings]));
    this.#settings = new Map(this.#configured);
  }

  /** The settings that the queue has without stored ones. */
  configured(name: string): QueueSettings {
    return this.#configured.get(name) ?? defaultQueueSettings(name);
  }

  /** The settings that apply on this node while the store has these. */
  inForce(stored: QueueSettings): QueueSettings {
    const { name, paused, followsConfiguration, tenants } = stored;
    return followsConfiguration
      ? { ...this.configured(name), paused, followsConfiguration, ...(tenants && { tenants }) }
      : stored;
  }

  /** The settings in force; a queue nobody spoke of is open and unlimited. */
  settings(name: string): QueueSettings {
    return this.#settings.get(name) ?? this.configured(name);
  }

  /** The settings of the queues that are configured or were ever set. */
  all(): readonly QueueSettings[] {
    return [...this.#settings.values()];
  }

  /** The settings of the patterns that include the queue, as the store has them. Rejects with a `Fault`. */
  async readPatternsOver(
    name: string,
    system: Pick<ActorSystem, "readAll">,
  ): Promise<QueueSettings[]> {
    const patterns = [queuePattern(), ...namespacesOver(name).map(queuePattern)];
    for (const snapshot of await system.readAll(patterns.map(queueId))) {
      const revision = snapshot && ifReadable(() => QUEUES.read(snapshot));
      if (revision !== undefined) this.stored.apply(revision);
    }
    return patterns.map((pattern) => this.settings(pattern));
  }

  /** The namespaces that the queue shares slots with others in. */
  namespaceSlotsOf(name: string): readonly NamespaceSlots[] {
    return this.namespaces.filter((namespace) => covers([namespace.name], name));
  }

  /** Whether due jobs of the queue must wait. */
  isPaused(name: string): boolean {
    return this.isPausedUntilResumed(name) || this.pauses.timed.overQueue(name) !== undefined;
  }

  /** Whether the queue has a pause that names it, which holds Celery's remote control too. */
  isPausedByName(name: string): boolean {
    return this.#settings.get(name)?.paused === true ||
      this.pauses.timed.over({ kind: "queue", name }, name) !== undefined;
  }

  /** Whether the queue has a pause other than a cooldown. */
  isPausedByOperator(name: string): boolean {
    const { timed } = this.pauses;
    const pause = timed.get({ kind: "queue", name, place: name, isCooldown: false }) ??
      timed.over({ kind: "queues", name: "" }, name);
    return pause !== undefined || this.isPausedUntilResumed(name);
  }

  hasCooldown(name: string): boolean {
    return this.pauses.timed.get(cooldownOf(name)) !== undefined;
  }

  /** Whether the queue has a pause without an end. */
  isPausedUntilResumed(name: string): boolean {
    return this.#settings.get(name)?.paused === true || this.pausedBy(name) !== undefined;
  }

  /** Whether new jobs of the queue take a place in the order of their key. */
  isOrdered(name: string): boolean {
    return name === RELAY_QUEUE || this.#settings.get(name)?.perKey.ordered === true;
  }

  /** Whether jobs that handlers create in the queue get their parent's key; undefined: it was stored without that setting. */
  inherits(name: string): boolean | undefined {
    return inheritOf(this.settings(name), this.configured(name));
  }

  /** The pattern by which the queue is paused together with others (actors/queue/pauses.ts); undefined: none. */
  pausedBy(name: string): string | undefined {
    return this.#pausedPatterns.size === 0 ? undefined : patternOver(this.#pausedPatterns, name);
  }

  /** Whether the queue is paused because its stored settings can't be read. */
  isUnreadable(name: string): boolean {
    return this.stored.isUnreadable(queueId(name));
  }

  /** Calls `listener`, which must not throw, at every change from now on; the answer ends that. */
  onChange(listener: Listener): () => void {
    const own: Listener = (settings, version) => listener(settings, version);
    this.#listeners.add(own);
    return () => void this.#listeners.delete(own);
  }

  /** Listeners hear of the settings if they are news. */
  #take({ settings: stored, version }: QueueRevision): void {
    const settings = this.inForce(stored);
    const { name } = settings;
    const known = this.settings(name);
    this.#settings.set(name, settings);
    // A limiter may have the limits of an earlier configuration, and gives them up only for this version.
    if (sameSettings(known, settings) && !settings.followsConfiguration) return;
    if (isQueuePattern(name) && settings.paused) this.#pausedPatterns.add(name);
    else this.#pausedPatterns.delete(name);
    if (isQueuePattern(name)) this.pauses.set(name, settings.pauses ?? []);
    for (const listener of this.#listeners) listener(settings, version);
  }
}
