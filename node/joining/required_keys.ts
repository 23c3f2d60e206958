/**
 * RequiredKeys: whether a node's API asks for keys, and what the owner of its store can do about that offline.
 *
 * Invariants: node.RK1. A store whose node has asked for keys requires them until {@link forgetKeys}. No setting undoes
 * that, because a setting may be older than the keys. node.RK2. A node with a public name starts only if it asks for
 * keys, or is `insecure`.
 * @module
 */
import {
  API_KEY_KEPT_MS,
  API_KEY_KIND,
  draftOfApiKey,
  LABEL_API_KEY,
} from "../../actors/api_key/behaviour.ts";
import { isLoopback } from "../../config/endpoint.ts";
import { requiresAuthentication } from "../../config/relations.ts";
import { hasRole } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";
import { findPages } from "../../runtime/actor/find_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import { shardOf } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { FULL_SCOPES } from "../../services/access/permissions.ts";
import { ADD_KEY_COMMAND } from "../../services/keys/key_cache.ts";
import { hashOfKey, newKeyText } from "../../services/keys/key_ring.ts";
import { readFact, writeFact } from "./store_facts.ts";

const REQUIRED = "required";
/** How soon a node tries again to record that keys are required, ms. */
const RETRY_MS = 1_000;

type Reader = Pick<Store, "load" | "find">;

interface Writer {
  readonly store: Reader & Pick<Store, "apply">;
  readonly config: Config;
  readonly clock: Clock;
}

/**
 * Tells whether a node that starts now asks for keys (node.RK1). `forgetsKeys`: only keys that exist count. Rejects
 * with a `Fault`.
 */
export async function asksForKeys(
  { config, forgetsKeys = false }: { readonly config: Config; readonly forgetsKeys?: boolean },
  store: Reader,
): Promise<boolean> {
  if (requiresAuthentication(config.security)) return true;
  const [{ value, atMs }, { living, revokedAtMs }] = await read(store);
  // Nodes of 0.10.0 record nothing, but keep a revoked key for a day.
  return living.length > 0 || !forgetsKeys && (value === REQUIRED || revokedAtMs > atMs);
}

/** Why a node that asks for no keys must not start (node.RK2); null: it may. */
export function publicNameProblem(config: Config): string | null {
  if (config.security.insecure || !hasRole(config, "gateway")) return null;
  const name = config.node.hosts.names.find((one) =>
    !isLoopback(one.replace(/:\d+$/, "").replaceAll(/[[\]]/g, ""))
  );
  if (name === undefined) return null;
  return `node.hosts has the public name ${name}, but there are no API keys, so whoever reaches ` +
    `that name could do anything: add a key with \`${ADD_KEY_COMMAND}\`, or pass --insecure if ` +
    "the proxy authenticates every request";
}

/** Records that keys are required (node.RK1). Resolves after the first try; more follow while the clock runs. */
export async function rememberKeys(node: Writer): Promise<void> {
  const { store, config, clock } = node;
  try {
    for (;;) {
      const { value, next } = await readFact(store, "keys-required");
      if (value === REQUIRED) return;
      await writeFact(store, { value: REQUIRED, atMs: clock.wallMs(), next }, config.shards);
    }
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    clock.after(RETRY_MS, () => void rememberKeys(node));
  }
}

/** Lets nodes start without asking for keys again. Rejects with a `Fault`, also while there is a key. */
export async function forgetKeys({ store, config, clock }: Writer): Promise<void> {
  if (requiresAuthentication(config.security)) {
    throw refusal("the configuration has keys or an identity provider: remove them first");
  }
  for (;;) {
    const [{ next }, { living, revokedAtMs }] = await read(store);
    if (living.length > 0) {
      throw refusal(
        "the store still has API keys: revoke them all first (orrery keys, orrery key revoke). " +
          `If you have none for that, add one with \`${ADD_KEY_COMMAND}\``,
      );
    }
    const atMs = Math.max(clock.wallMs(), revokedAtMs);
    if (await writeFact(store, { value: "", atMs, next }, config.shards)) return;
  }
}

/** Stores a key with all scopes, and returns its secret. Rejects with a `Fault`, also if the name is taken. */
export async function addKey(name: string, { store, config, clock }: Writer): Promise<string> {
  const taken = refusal(
    `a key named ${name} exists, or was revoked less than a day ago: choose another name`,
  );
  if (config.security.keys.some((key) => key.name === name)) throw taken;
  const secret = newKeyText((count) => crypto.getRandomValues(new Uint8Array(count)));
  const limits = { namespaces: null, expiresMs: null, rate: null };
  const terms = { sha256: hashOfKey(secret), scopes: FULL_SCOPES, ...limits };
  const key = draftOfApiKey({ name, terms, by: "prepare-store" }, Math.floor(clock.wallMs()));
  const draft = { ...key, shard: shardOf(key.id, config.shards) };
  const [outcome] = await store.apply([{ kind: "insert", draft, needsRoom: false }]);
  if (outcome?.kind !== "applied") throw taken;
  return secret;
}

/** The keys that aren't revoked, and when the last of the others was, ms; 0: there is none. */
export async function storedKeys(
  store: Reader,
): Promise<{ readonly living: readonly Snapshot[]; readonly revokedAtMs: number }> {
  const pages = findPages(store, { kind: API_KEY_KIND, labels: [LABEL_API_KEY] });
  const all = (await Array.fromAsync(pages)).flat();
  // Only revoked keys expire. The index tells that also of a key that can't be read.
  const lastMs = Math.max(API_KEY_KEPT_MS, ...all.map(({ index }) => index.expireAtMs ?? 0));
  return {
    living: all.filter(({ index }) => index.expireAtMs === null),
    revokedAtMs: lastMs - API_KEY_KEPT_MS,
  };
}

function read(store: Reader) {
  return Promise.all([readFact(store, "keys-required"), storedKeys(store)]);
}

function refusal(message: string): Fault {
  return new Fault("store.keys", "mismatch", { message });
}
