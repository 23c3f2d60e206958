/**
 * SettingsCache: all stored settings of one kind, such as queues or API keys, in the memory of every node.
 *
 * Intuition: those who ask about a setting can't wait for the store. So a node reads all of them at its start. The node
 * that commits a change tells the others, and each reads them again now and then, in case it was not told.
 *
 * Invariants: settings.SE1. A setting that is older than the known one changes nothing, whatever way it took.
 * settings.SE2. A read forgets only what was known before it began.
 * @module
 */
import { fallBackTo } from "../caught_bug.ts";
import { delay } from "../async.ts";
import type { Clock } from "../clock.ts";
import type { Channel, Nodes } from "../cluster/nodes_driver.ts";
import type { ActorId } from "../ids.ts";
import { isNewer, type Revision, type Snapshot } from "../snapshot.ts";
import type { ActorSystem } from "../system/actor_system.ts";
import { ifReadable } from "../unreadable.ts";
import { findPages } from "./find_driver.ts";

/** How long a node is given for a read of the store, ms. */
const READ_MS = 200;
/** A change is sent again to a node that has not answered after this long, ms. */
const ANSWER_MS = 1_000;
/** A failed read is repeated after this long, ms: a node that was frozen or cut off has also missed messages. */
const RETRY_MS = 500;
/** How often the only node of a cluster reads settings that a single node never reads again, ms. */
const ONLY_NODE_REREAD_MS = 60_000;

/** A kind of setting. Settings travel between nodes, so they are JSON. */
export interface SettingKind<Setting> {
  /** The actors: those of a kind with a label, or a single one. */
  readonly stored: { readonly kind: string; readonly label: string } | { readonly id: ActorId };
  /** Throws a `corrupt` fault. */
  read(snapshot: Snapshot): Setting;
  /** The actor that a setting is of, and the commit. */
  revisionOf(setting: Setting): Revision & { readonly id: ActorId };
  /** The channel on which nodes tell each other; absent: they don't. */
  readonly channel?: string;
  /** How often a node reads the store again: in a cluster, and alone, where absent means never; ms. */
  readonly rereadMs: { readonly cluster: number; readonly alone?: number };
  /** True for a setting that is forgotten when the store no longer has it; absent: none is. */
  mayVanish?(setting: Setting): boolean;
}

/** A decoded record, and its commit. */
export interface Committed<State> extends Revision {
  readonly state: State;
}

/** `read` and `revisionOf` of a kind whose settings are just their records. */
export function recordsOf<State>(
  decode: (snapshot: Snapshot) => State,
  idOf: (state: State) => ActorId,
): Pick<SettingKind<Committed<State>>, "read" | "revisionOf"> {
  return {
    read: (snapshot) => {
      const { createdAtMs, version } = snapshot;
      return { state: decode(snapshot), createdAtMs, version };
    },
    revisionOf: ({ state, createdAtMs, version }) => ({ id: idOf(state), createdAtMs, version }),
  };
}

/** A setting before and after a change; undefined: there is none. */
export type SettingChange<Setting> = readonly [
  before: Setting | undefined,
  after: Setting | undefined,
];

/** What the cache's owner does. */
export interface SettingsHooks<Setting> {
  /** Must not throw. */
  readonly changed?: (changes: readonly SettingChange<Setting>[]) => void;
  /** Returns what takes the place of a record that can't be read; undefined, or absent: nothing. */
  readonly unreadable?: (snapshot: Snapshot, known: Setting | undefined) => Setting | undefined;
  /** Awaited before a setting from the store or from another node is taken in. */
  readonly prepare?: (() => Promise<void>) | undefined;
  /** Called after each periodic read, even a failed one. */
  readonly reread?: (() => void) | undefined;
}

/** Where settings are read. */
export type SettingsSource = Pick<ActorSystem, "find" | "read">;

interface Entry<Setting> extends Revision {
  readonly id: ActorId;
  readonly setting: Setting | undefined;
  /** The record can't be read, and `setting` is what takes its place. */
  readonly isSubstitute: boolean;
}

export class SettingsCache<Setting> {
  readonly #entries = new Map<ActorId, Entry<Setting>>();
  /** Absent: the cache is on its own. */
  #node: { readonly clock: Clock; readonly nodes: Nodes } | undefined;
  #channel: Channel<Setting, void> | undefined;

  constructor(
    private readonly kind: SettingKind<Setting>,
    private readonly hooks: SettingsHooks<Setting> = {},
  ) {}

  get(id: ActorId): Setting | undefined {
    return this.#entries.get(id)?.setting;
  }

  all(): Setting[] {
    return [...this.#entries.values()].flatMap(({ setting }) => setting ?? []);
  }

  /** True while the last that is known of the actor's record is that it can't be read. */
  isUnreadable(id: ActorId): boolean {
    return this.#entries.get(id)?.isSubstitute ?? false;
  }

  /** Takes in a committed setting (settings.SE1). */
  apply(setting: Setting): void {
    this.#update([this.#entryOf(setting)]);
  }

  /**
   * Takes in a setting that this node has committed, and tells the other nodes. `everywhere` resolves when each has
   * answered, or has had the time to read the setting itself.
   */
  publish(setting: Setting): { readonly everywhere: () => Promise<void> } {
    this.apply(setting);
    const [node, channel] = [this.#node, this.#channel];
    if (node === undefined || channel === undefined) return { everywhere: () => Promise.resolve() };
    const { clock, nodes } = node;
    const isEveryone = nodes.isComplete;
    const answers = nodes.others().map(({ boot }) =>
      channel.ask(boot, setting, { deadlineMs: ANSWER_MS })
        .then(() => true, () => (channel.deliver(boot, setting), false))
    );
    const readAtMs = clock.monotonicMs() + this.kind.rereadMs.cluster + READ_MS;
    return {
      everywhere: async () => {
        if ((await Promise.all(answers)).every(Boolean) && isEveryone) return;
        await delay(Math.max(0, readAtMs - clock.monotonicMs()), { clock });
      },
    };
  }

  /** Forgets the settings for which `isOver` is true. */
  forget(isOver: (setting: Setting) => boolean): void {
    const all = [...this.#entries.values()];
    this.#update([], all.filter(({ setting }) => setting !== undefined && isOver(setting)));
  }

  /** Reads all settings (settings.SE2). Rejects with a `Fault`, and then knows what it knew before. */
  async load(source: SettingsSource): Promise<void> {
    const unseen = new Map(this.#entries);
    const snapshots = await this.#snapshotsIn(source);
    if (snapshots.length > 0) await this.hooks.prepare?.();
    const found = snapshots.map(([snapshot, isReadable]) => {
      unseen.delete(snapshot.id);
      if (isReadable) return this.#entryOf(this.kind.read(snapshot));
      const setting = this.hooks.unreadable?.(snapshot, this.get(snapshot.id));
      const { id, createdAtMs, version } = setting ? this.kind.revisionOf(setting) : snapshot;
      return { id, createdAtMs, version, setting, isSubstitute: true };
    });
    const gone = [...unseen.values()].filter((entry) =>
      this.#entries.get(entry.id) === entry &&
      (entry.setting === undefined || this.kind.mayVanish?.(entry.setting))
    );
    this.#update(found, gone);
  }

  /** Exchanges changes with the other nodes from now on. */
  connect(node: { readonly clock: Clock; readonly nodes: Nodes }): void {
    const { channel } = this.kind;
    this.#node = node;
    this.#channel = channel === undefined
      ? undefined
      : node.nodes.channel(channel, async (setting: Setting) => {
        await this.hooks.prepare?.();
        this.apply(setting);
      });
  }

  /** Reads all settings now, and again and again while the node's clock runs. Rejects if the first read fails. */
  async keepRead(source: SettingsSource): Promise<void> {
    await this.load(source);
    if (this.#node === undefined) return;
    const { clock, nodes } = this.#node;
    const { rereadMs } = this.kind;
    const everyMs = rereadMs[nodes.isAlone ? "alone" : "cluster"];
    if (everyMs === undefined) return;
    let freshUntilMs = -Infinity;
    const again = (afterMs: number) =>
      clock.after(afterMs, async () => {
        const [isOnly, nowMs] = [nodes.isOnlyNode && !nodes.isAlone, clock.monotonicMs()];
        if (isOnly && nowMs < freshUntilMs) return void again(everyMs);
        // The session reports an unreachable store.
        const wasRead = await this.load(source).then(() => true, fallBackTo(false));
        freshUntilMs = isOnly && wasRead
          ? nowMs + (rereadMs.alone ?? ONLY_NODE_REREAD_MS)
          : -Infinity;
        this.hooks.reread?.();
        again(wasRead ? everyMs : RETRY_MS);
      });
    again(everyMs);
  }

  async #snapshotsIn(source: SettingsSource): Promise<[Snapshot, isReadable: boolean][]> {
    const { stored, read } = this.kind;
    const all: [Snapshot, boolean][] = [];
    if ("id" in stored) {
      const snapshot = await source.read(stored.id);
      return snapshot ? [[snapshot, ifReadable(() => read(snapshot)) !== undefined]] : [];
    }
    const search = { kind: stored.kind, labels: [stored.label] };
    for await (const page of findPages(source, search, (one) => all.push([one, false]))) {
      for (const snapshot of page) all.push([snapshot, true]);
    }
    return all;
  }

  #entryOf(setting: Setting): Entry<Setting> {
    const { id, createdAtMs, version } = this.kind.revisionOf(setting);
    return { id, createdAtMs, version, setting, isSubstitute: false };
  }

  #update(entries: readonly Entry<Setting>[], gone: readonly Entry<Setting>[] = []): void {
    const changes: SettingChange<Setting>[] = [];
    for (const { id, setting } of gone) {
      this.#entries.delete(id);
      changes.push([setting, undefined]);
    }
    for (const entry of entries) {
      const known = this.#entries.get(entry.id);
      if (known !== undefined && !replaces(entry, known)) continue;
      this.#entries.set(entry.id, entry);
      changes.push([known?.setting, entry.setting]);
    }
    if (changes.length > 0) this.hooks.changed?.(changes);
  }
}

/** A record can be damaged, and mended, without a commit (settings.SE1). */
function replaces(entry: Entry<unknown>, known: Entry<unknown>): boolean {
  return entry.isSubstitute === known.isSubstitute ? isNewer(entry, known) : !isNewer(known, entry);
}
