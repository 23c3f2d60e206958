/**
 * KeyService: the use cases of API keys.
 *
 * Intuition: as with calendars, the store has the truth, the cache what this node goes by, and the other nodes are
 * told of what was committed. Uses are known to the gateway that was shown the key: all of them are asked.
 * @module
 */
import {
  API_KEY_KIND,
  apiKeyActorId,
  type ApiKeyMessage,
  type ApiKeyReply,
  draftOfApiKey,
} from "../../actors/api_key/behaviour.ts";
import { type Unanswered, unanswered } from "../../runtime/actor/unanswered.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { KEYS_MAX } from "../limits.ts";
import { hashOfKey, type KeyEntry, newKeyText } from "./key_ring.ts";
import { type KeyCache, keyUpdateOf, type KnownKey } from "./key_cache.ts";

/** A key as users see it. */
export interface KeyRecord {
  readonly entry: KeyEntry;
  /** `file`: the nodes' configuration holds it. */
  readonly source: "api" | "file";
  /** When it was last shown to a gateway since {@link KeyList.usesSinceMs}, ms; null: it was not. */
  readonly usedAtMs: number | null;
}

/** All keys that hold, by name. */
export interface KeyList {
  readonly keys: readonly KeyRecord[];
  /** Since when uses are known: the latest start of a gateway, ms. */
  readonly usesSinceMs: number;
}

/** What a key may do. */
export type KeyGrant = Omit<KeyEntry, "name" | "sha256">;

/** What became of a change of a key. */
export type KeyOutcome =
  | { readonly kind: "done"; readonly key: KeyRecord }
  /** It may not be changed here, its name is taken, or there are too many. */
  | { readonly kind: "refused"; readonly why: string }
  | Unanswered;

/** A new key with its secret, which is known to nobody else and nowhere kept. */
export type KeyCreation =
  | (Extract<KeyOutcome, { readonly kind: "done" }> & { readonly secret: string })
  | Exclude<KeyOutcome, { readonly kind: "done" | "missing" }>;

/** What the service needs of the node. */
export interface KeyServiceDeps {
  readonly system: Pick<ActorSystem, "create" | "ref" | "find" | "read">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly cache: KeyCache;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Undefined: there are no others. */
  readonly gateways?: Nodes | undefined;
}

/** What a gateway knows of the uses of keys. */
interface Uses {
  readonly sinceMs: number;
  readonly usedAtMs: readonly (readonly [string, number])[];
}

const CHANNEL = "keys/uses";

/** The public members alone, so that programs that embed a node can substitute their own. */
export type KeyService = Pick<Keys, keyof Keys>;

/** The keys. Methods reject with `Fault` when the store is out of reach. */
export class Keys {
  readonly #sinceMs: number;
  readonly #channel: Channel<null, Uses> | undefined;

  /** Other gateways are answered as long as their channel lasts. */
  constructor(private readonly deps: KeyServiceDeps) {
    this.#sinceMs = deps.clock.wallMs();
    this.#channel = deps.gateways?.channel(CHANNEL, () => this.#uses());
  }

  async list(): Promise<KeyList> {
    const { cache, system, gateways } = this.deps;
    const asked = (gateways?.others() ?? []).map(({ boot }) => this.#channel?.ask(boot, null));
    const [answers] = await Promise.all([Promise.allSettled(asked), cache.stored.load(system)]);
    // A gateway that doesn't answer may have seen any key until now.
    const unknown: Uses = { sinceMs: this.deps.clock.wallMs(), usedAtMs: [] };
    const uses = [
      this.#uses(),
      ...answers.map((one) => one.status === "fulfilled" ? one.value as Uses : unknown),
    ];
    const usedAtMs = new Map<string, number>();
    for (const [name, atMs] of uses.flatMap((one) => one.usedAtMs)) {
      usedAtMs.set(name, Math.max(atMs, usedAtMs.get(name) ?? 0));
    }
    const keys = cache.list()
      .map((key) => ({ ...key, usedAtMs: usedAtMs.get(key.entry.name) ?? null }));
    return { keys, usesSinceMs: Math.max(...uses.map(({ sinceMs }) => sinceMs)) };
  }

  /** `by`: who makes it. */
  async create(name: string, grant: KeyGrant, by: string): Promise<KeyCreation> {
    const { cache, system, clock, randomBytes } = this.deps;
    if (cache.get(name) !== undefined) return TAKEN;
    if (cache.list().length >= KEYS_MAX) {
      return { kind: "refused", why: `the limit of ${KEYS_MAX} keys is reached: revoke one first` };
    }
    const secret = newKeyText(randomBytes);
    const terms = { ...grant, sha256: hashOfKey(secret) };
    const made = await system.create(draftOfApiKey({ name, terms, by }, clock.wallMs()));
    const outcome = made.kind === "created"
      ? this.#done(made.snapshot)
      : await this.#ask(name, { kind: "make", terms, by });
    if (outcome.kind === "missing") return { kind: "busy" };
    return outcome.kind === "done" ? { ...outcome, secret } : outcome;
  }

  /** Changes what `changes` names. */
  async change(name: string, changes: Partial<KeyGrant>): Promise<KeyOutcome> {
    return this.#isInFile(name)
      ? KEPT_IN_A_FILE
      : await this.#ask(name, { kind: "change", changes });
  }

  /** It holds no more, nor does what it has opened. */
  async revoke(name: string): Promise<KeyOutcome> {
    return this.#isInFile(name) ? KEPT_IN_A_FILE : await this.#ask(name, { kind: "revoke" });
  }

  #isInFile(name: string): boolean {
    return this.deps.cache.get(name)?.source === "file";
  }

  #uses(): Uses {
    return { sinceMs: this.#sinceMs, usedAtMs: [...this.deps.cache.usedAtMs] };
  }

  async #ask(name: string, message: ApiKeyMessage): Promise<KeyOutcome> {
    const id = apiKeyActorId(name);
    const ref = this.deps.system.ref<ApiKeyMessage, ApiKeyReply>(API_KEY_KIND, id);
    const outcome = await ref.ask(message);
    if (outcome.kind !== "replied") return unanswered(outcome);
    if (outcome.reply.kind === "held") return TAKEN;
    return outcome.reply.kind === "revoked" ? { kind: "missing" } : this.#done(outcome.snapshot);
  }

  #done(snapshot: Snapshot): { readonly kind: "done"; readonly key: KeyRecord } {
    const update = keyUpdateOf(snapshot);
    const { cache } = this.deps;
    cache.stored.publish(update);
    const key: KnownKey = { entry: update.entry, source: "api" };
    return {
      kind: "done",
      key: { ...key, usedAtMs: cache.usedAtMs.get(update.entry.name) ?? null },
    };
  }
}

const TAKEN = { kind: "refused", why: "a key with this name already exists" } as const;

const KEPT_IN_A_FILE = {
  kind: "refused",
  why: "the key is defined in the configuration file: edit the file and send SIGHUP",
} as const;
