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
import {
  decodeQueue,
  LABEL_SETTINGS,
  pausedQueue,
  QUEUE_KIND,
  sameSettings,
} from "../../actors/queue/behaviour.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { isQueuePattern, patternOver } from "../../actors/queue/pauses.ts";
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { findPages } from "../../runtime/actor/find_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { QueueSettings } from "./service.ts";

/** Told of settings, and of the version of them: 0 for those of the configuration. */
type Listener = (settings: QueueSettings, version: number) => void;

/** The settings of a queue of which nobody said anything. */
export function defaultQueueSettings(name: string): QueueSettings {
  return { name, paused: false, ...UNLIMITED, perKey: UNLIMITED };
}

/** How many jobs of a namespace's queues run at once. */
export interface NamespaceSlots {
  readonly name: string;
  readonly slots: number;
}

/** The cache. `configured`: the queues of the configuration; what was set later goes before it. */
export class QueueSettingsCache {
  readonly #settings = new Map<string, QueueSettings>();
  readonly #versions = new Map<string, number>();
  readonly #pausedPatterns = new Set<string>();
  readonly #unreadable = new Set<string>();
  readonly #listeners = new Set<Listener>();

  constructor(
    configured: readonly QueueSettings[] = [],
    private readonly namespaces: readonly NamespaceSlots[] = [],
  ) {
    for (const settings of configured) this.#settings.set(settings.name, settings);
  }

  /** The settings in force; a queue nobody spoke of is open and unlimited. */
  settings(name: string): QueueSettings {
    return this.#settings.get(name) ?? defaultQueueSettings(name);
  }

  /** The settings of the queues that are configured or were ever set. */
  all(): readonly QueueSettings[] {
    return [...this.#settings.values()];
  }

  /** The namespaces that the queue shares slots with others in. */
  namespaceSlotsOf(name: string): readonly NamespaceSlots[] {
    return this.namespaces.filter((namespace) => covers([namespace.name], name));
  }

  /** Whether due jobs of the queue must wait. */
  isPaused(name: string): boolean {
    return this.#settings.get(name)?.paused === true || this.pausedBy(name) !== undefined;
  }

  /** Whether new jobs of the queue take a place in the order of their key. */
  isOrdered(name: string): boolean {
    return this.#settings.get(name)?.perKey.ordered === true;
  }

  /** The pattern by which the queue is paused together with others (actors/queue/pauses.ts); undefined: none. */
  pausedBy(name: string): string | undefined {
    return this.#pausedPatterns.size === 0 ? undefined : patternOver(this.#pausedPatterns, name);
  }

  /** Whether the queue is paused because its stored settings can't be read. */
  isUnreadable(name: string): boolean {
    return this.#unreadable.has(name);
  }

  /** Takes in committed settings, unless newer ones are known; listeners hear of them if they are news. */
  apply(settings: QueueSettings, version = 0): void {
    const { name } = settings;
    if (version < (this.#versions.get(name) ?? 0)) return;
    const known = this.settings(name);
    this.#unreadable.delete(name);
    this.#settings.set(name, settings);
    this.#versions.set(name, version);
    if (sameSettings(known, settings)) return;
    if (isQueuePattern(name) && settings.paused) this.#pausedPatterns.add(name);
    else this.#pausedPatterns.delete(name);
    for (const listener of this.#listeners) listener(settings, version);
  }

  /** Calls `listener`, which must not throw, at every change from now on; the answer ends that. */
  onChange(listener: Listener): () => void {
    const own: Listener = (settings, version) => listener(settings, version);
    this.#listeners.add(own);
    return () => void this.#listeners.delete(own);
  }

  /**
   * Reads every queue that was ever set: at the node's start, before the first dispatch, and now and then, in case
   * a change was not heard of.
   */
  async load(system: Pick<ActorSystem, "find">): Promise<void> {
    const search = { kind: QUEUE_KIND, labels: [LABEL_SETTINGS] };
    for await (const page of findPages(system, search, (one) => this.#pause(one))) {
      for (const one of page) this.apply(decodeQueue(one), one.version);
    }
  }

  /** A queue whose settings can't be read may have been paused or limited, so none of its jobs start. */
  #pause({ id, version }: Snapshot): void {
    const settings = pausedQueue(id);
    this.apply(settings, version);
    if (this.settings(settings.name) === settings) this.#unreadable.add(settings.name);
  }
}
