/**
 * KeyRing: finds the key that a token is, by its SHA-256.
 *
 * Intuition: keys are 256 random bits, so a plain hash is enough to keep: there is nothing to guess. Keys are
 * never held, only their hashes.
 *
 * Invariant: keys.K1. A search does the same work whichever key it finds, and when it finds none: all words of
 * all hashes are compared, without a branch on the outcome.
 * @module
 */
import { Buffer } from "node:buffer";
import { builtinModule, sha256 } from "../../runtime/builtin_module_driver.ts";
import type { RequestRate } from "../rates/token_bucket.ts";
import type { Principal, Scope } from "../access/permissions.ts";

/** A key as it is kept. */
export interface KeyEntry {
  readonly name: string;
  /** SHA-256 of the key: 64 hex digits in lower case. */
  readonly sha256: string;
  readonly scopes: readonly Scope[];
  readonly namespaces: readonly string[] | null;
  /** When it stops to be valid, ms of the wall clock; null: never. */
  readonly expiresMs: number | null;
  readonly rate: RequestRate | null;
  /** Whether the audit log has its reads, too; absent: it has not. */
  readonly auditReads?: boolean;
  /** Names of the only jobs that it may have run; absent and null: any. */
  readonly handlers?: readonly string[] | null;
  /** The queue of its jobs that name none; absent and null: that of everybody. */
  readonly queue?: string | null;
  /** Most jobs that may wait when it submits one; absent and null: any number. */
  readonly waitingMax?: number | null;
}

/** Whoever shows the key. */
export function principalOf(
  { name, scopes, namespaces, expiresMs, rate, auditReads, ...more }: KeyEntry,
): Principal {
  const { handlers = null, queue = null, waitingMax = null } = more;
  const isLimited = (handlers ?? queue ?? waitingMax) !== null;
  return {
    name,
    namespaces,
    rate,
    scopes: new Set(scopes),
    untilMs: expiresMs,
    ...(auditReads === true && { auditReads }),
    ...(isLimited && { limits: { handlers, queue, waitingMax } }),
  };
}

/** Words of 32 bits of a SHA-256. */
const WORDS = 8;

/** Some keys, which stay as they are. */
export class KeyRing {
  readonly #hashes: Int32Array;
  readonly #principals: readonly Principal[];

  constructor(
    entries: readonly KeyEntry[],
    holderOf: (entry: KeyEntry) => Principal = principalOf,
  ) {
    this.#hashes = new Int32Array(entries.length * WORDS);
    for (const [at, { sha256 }] of entries.entries()) {
      this.#hashes.set(wordsOf(Uint8Array.from(Buffer.from(sha256, "hex"))), at * WORDS);
    }
    this.#principals = entries.map(holderOf);
  }

  /** How many there are. */
  get size(): number {
    return this.#principals.length;
  }

  /** The key's holder, also of an expired key; undefined when `token` is no key (keys.K1). Cost: O(keys). */
  find(token: string): Principal | undefined {
    const shown = wordsOf(builtinModule("node:crypto").createHash("sha256").update(token).digest());
    let found = -1;
    for (let key = 0; key < this.#principals.length; key++) {
      let difference = 0;
      for (let word = 0; word < WORDS; word++) {
        difference |= this.#hashes[key * WORDS + word]! ^ shown[word]!;
      }
      // All ones when there is no difference, else zero: chosen by arithmetic, not by a branch.
      const same = ((difference | -difference) >> 31) ^ -1;
      found ^= (found ^ key) & same;
    }
    return this.#principals[found];
  }
}

/** Tells what leaked text is, to people and to programs that look for secrets. */
const PREFIX = "orrery_";
/** Random bytes of a key: more than anybody can try. */
const KEY_BYTES = 32;

/** A new key. */
export function newKeyText(randomBytes: (count: number) => Uint8Array): string {
  const { Buffer } = builtinModule("node:buffer");
  return PREFIX + Buffer.from(randomBytes(KEY_BYTES)).toString("base64url");
}

/** SHA-256 of a key as hex, as the configuration holds it. */
export function hashOfKey(key: string): string {
  return sha256(key);
}

function wordsOf(digest: Uint8Array): Int32Array {
  const view = new DataView(digest.buffer, digest.byteOffset, digest.byteLength);
  return Int32Array.from({ length: WORDS }, (_, at) => view.getInt32(at * 4));
}
