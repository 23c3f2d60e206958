/**
 * KeyCache: the keys that this node takes now: those of its configuration, and those of the store.
 *
 * Intuition: a request can't wait for the store to learn whose key it shows. So all keys are in memory; the cache is
 * told of every change as soon as it is committed, and what was let in with a key that is no more ends with it.
 *
 * Invariants: keys.B2. A key of the configuration comes before a stored one of the same name. keys.B3. Whoever came in
 * with a key that was revoked or changed learns it at once, by its principal's signal; other keys' holders notice
 * nothing. keys.B4. A node that has asked for keys asks for them until it ends, also when the last one is gone.
 * @module
 */
import {
  API_KEY_KIND,
  apiKeyActorId,
  decodeApiKey,
  LABEL_API_KEY,
} from "../../actors/api_key/behaviour.ts";
import { type SettingKind, SettingsCache } from "../../runtime/actor/settings_cache_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Revision, Snapshot } from "../../runtime/snapshot.ts";
import { type Principal, SCOPES } from "../access/permissions.ts";
import { type KeyEntry, KeyRing, principalOf } from "./key_ring.ts";

/** Adds a key without a node, and without another key. */
export const ADD_KEY_COMMAND = "orrery prepare-store --add-key NAME";

export const NO_VALID_KEY = "the store requires API keys, but none is valid: stop the node, run " +
  `\`${ADD_KEY_COMMAND}\` with its flags, and start it again`;

/** A stored key as of one commit; it travels between nodes. */
export interface KeyUpdate extends Revision {
  readonly entry: KeyEntry;
  readonly revoked: boolean;
}

/** A key, and where it is kept. */
export interface KnownKey {
  readonly entry: KeyEntry;
  readonly source: "api" | "file";
}

/** What became of the configuration's keys when they were read again: names. */
export interface KeyFileChanges {
  readonly added: readonly string[];
  readonly changed: readonly string[];
  readonly removed: readonly string[];
}

interface ActiveKey {
  readonly text: string;
  readonly principal: Principal;
  readonly end: AbortController;
}

/** What a commit of a key tells. Throws a `corrupt` fault. */
export function keyUpdateOf(snapshot: Snapshot): KeyUpdate {
  const { name, terms, revokedAtMs } = decodeApiKey(snapshot);
  const { createdAtMs, version } = snapshot;
  // Another version of the program may know more.
  const scopes = SCOPES.filter((scope) => terms.scopes.includes(scope));
  return { entry: { name, ...terms, scopes }, revoked: revokedAtMs !== null, createdAtMs, version };
}

const KEYS: SettingKind<KeyUpdate> = {
  stored: { kind: API_KEY_KIND, label: LABEL_API_KEY },
  read: keyUpdateOf,
  revisionOf: (update) => ({ ...update, id: apiKeyActorId(update.entry.name) }),
  channel: "key/news",
  // A revoked key is refused by then, even if this node was not told.
  rereadMs: { cluster: 1_000 },
  mayVanish: () => true,
};

/** The cache. `asked`: keys are asked for even if there is none (keys.B4). */
export class KeyCache {
  readonly stored: SettingsCache<KeyUpdate> = new SettingsCache(KEYS, {
    changed: () => this.#rebuild(),
    // Such a key is not accepted, but must not leave the node open to all (keys.B4). Only revoked keys expire.
    unreadable: ({ index }) => void (this.#asked ||= index.expireAtMs === null),
  });
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #usedAtMs = new Map<string, number>();
  #file: ReadonlyMap<string, KeyEntry> = new Map();
  #held: ReadonlyMap<string, ActiveKey> = new Map();
  #ring = new KeyRing([]);
  #asked: boolean;
  readonly #firstKey = Promise.withResolvers<void>();

  constructor(
    { clock, asked }: { readonly clock: Pick<Clock, "wallMs">; readonly asked: boolean },
  ) {
    this.#clock = clock;
    this.#asked = asked;
  }

  /** Whether who calls must show something (keys.B4). */
  get asked(): boolean {
    return this.#asked;
  }

  /** Asks for keys from now on, even if there is none. */
  require(): void {
    this.#asked = true;
  }

  /** Whether there is a key that hasn't expired. */
  get hasValidKey(): boolean {
    const nowMs = this.#clock.wallMs();
    return this.#held.values().some(({ principal }) => (principal.untilMs ?? Infinity) > nowMs);
  }

  /** Resolves once there is a key. */
  get firstKey(): Promise<void> {
    return this.#firstKey.promise;
  }

  /** The key's holder, also of an expired key; undefined when `token` is no key. */
  find(token: string): Principal | undefined {
    const found = this.#ring.find(token);
    if (found !== undefined) this.#usedAtMs.set(found.name, this.#clock.wallMs());
    return found;
  }

  /** When keys were last shown to this node since its start, by name, ms. */
  get usedAtMs(): ReadonlyMap<string, number> {
    return this.#usedAtMs;
  }

  /** The keys that hold, by name (keys.B2). */
  list(): readonly KnownKey[] {
    return [...this.#known()].sort(([one], [other]) => one < other ? -1 : 1)
      .map(([name, entry]) => ({ entry, source: this.#file.has(name) ? "file" : "api" }));
  }

  get(name: string): KnownKey | undefined {
    return this.list().find(({ entry }) => entry.name === name);
  }

  /** Takes these keys of the configuration instead of those it had; what became of them. */
  setFileKeys(entries: readonly KeyEntry[]): KeyFileChanges {
    const before = this.#file;
    this.#file = new Map(entries.map((entry) => [entry.name, entry]));
    this.#rebuild();
    const names = [...this.#file.keys()];
    const isChanged = (name: string) =>
      before.has(name) && JSON.stringify(before.get(name)) !== JSON.stringify(this.#file.get(name));
    return {
      added: names.filter((name) => !before.has(name)),
      changed: names.filter(isChanged),
      removed: [...before.keys()].filter((name) => !this.#file.has(name)),
    };
  }

  #known(): ReadonlyMap<string, KeyEntry> {
    const living = this.stored.all().filter(({ revoked }) => !revoked);
    return new Map([...living.map(({ entry }) => [entry.name, entry] as const), ...this.#file]);
  }

  /** Keeps the principals of keys that stayed as they were (keys.B3). */
  #rebuild(): void {
    const entries = this.#known();
    const held = new Map<string, ActiveKey>();
    for (const [name, entry] of entries) {
      const text = JSON.stringify(entry);
      const known = this.#held.get(name);
      held.set(name, known?.text === text ? known : activeKeyOf(entry, text));
    }
    this.#ring = new KeyRing([...entries.values()], ({ name }) => held.get(name)!.principal);
    if (entries.size > 0) {
      this.#asked = true;
      this.#firstKey.resolve();
    }
    const before = this.#held;
    this.#held = held;
    for (const [name, { end }] of before) {
      if (held.get(name)?.end === end) continue;
      end.abort(held.has(name) ? "the key was changed: reconnect" : "the key was revoked");
    }
  }
}

function activeKeyOf(entry: KeyEntry, text: string): ActiveKey {
  const end = new AbortController();
  return { text, end, principal: { ...principalOf(entry), revoked: end.signal } };
}
