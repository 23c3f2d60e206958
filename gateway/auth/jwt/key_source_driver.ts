/**
 * KeySource: an issuer's keys at hand: read when they are needed, kept, read again when they are old or when
 * a token names one that is not there.
 *
 * States: empty → kept (read) → kept (read again) …; a reading that fails leaves what is kept.
 * Invariants: auth.Z1. One reading at a time, and not more often than `JWKS_RETRY_MS` whatever tokens say.
 * auth.Z2. Keys that could not be read again for `JWKS_STALE_MS` prove nothing any more.
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";
import { errorOf } from "../../../runtime/fault.ts";
import { JWKS_FRESH_MS, JWKS_RETRY_MS, JWKS_STALE_MS } from "../../limits.ts";
import type { JWTHeaderParameters, LocalJWKSet } from "./deps.ts";
import { parseKeySet } from "./key_set.ts";
import { JWT_ALGORITHMS } from "./token.ts";

/** Where keys come from. */
export interface KeySourceOptions {
  readonly clock: Clock;
  /** The text of the key set; rejects when it cannot be had. */
  readonly read: () => Promise<string>;
  /** Told why a reading failed, and what lies behind it, if that says more. */
  readonly failed: (why: string, cause?: unknown) => void;
}

/** There is no key set that may be believed. The message says why, for people; it names neither hosts nor paths. */
export class NoKeySet extends Error {}

/** An issuer's keys. */
export class KeySource {
  readonly #options: KeySourceOptions;
  #keys: LocalJWKSet | undefined;
  #readAtMs = -Infinity;
  #triedAtMs = -Infinity;
  #reading: Promise<void> | undefined;
  #failure = "it has not been loaded yet";
  /** Grows with every reading: what was proved by earlier keys is to be proved again. */
  generation = 0;

  constructor(options: KeySourceOptions) {
    this.#options = options;
  }

  /**
   * The key at hand that a token's header means; for one that is missing all are read again. Rejects with `NoKeySet`, or
   * with an error of `jose` when no one key fits.
   */
  async find(header: JWTHeaderParameters): Promise<CryptoKey> {
    const { errors } = await import("./deps.ts");
    try {
      return await this.#fitting(header);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
      await this.#readUnlessJustTried();
      return await this.#fitting(header);
    }
  }

  /** Reads the keys when there are none, and begins to read them again when they are old. */
  async refreshIfStale(): Promise<void> {
    if (this.#trusted() === undefined) return await this.#readUnlessJustTried();
    const ageMs = this.#options.clock.monotonicMs() - this.#readAtMs;
    if (ageMs >= JWKS_FRESH_MS) void this.#readUnlessJustTried();
  }

  get hasTrustedKeys(): boolean {
    return this.#trusted() !== undefined;
  }

  async #fitting(header: JWTHeaderParameters): Promise<CryptoKey> {
    const keys = this.#trusted();
    if (keys === undefined) throw new NoKeySet(this.#failure);
    return await keyOf(keys, header);
  }

  #trusted(): LocalJWKSet | undefined { // (auth.Z2)
    const ageMs = this.#options.clock.monotonicMs() - this.#readAtMs;
    return ageMs < JWKS_STALE_MS ? this.#keys : undefined;
  }

  async #readUnlessJustTried(): Promise<void> { // (auth.Z1)
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#reading === undefined) {
      if (nowMs - this.#triedAtMs < JWKS_RETRY_MS) return;
      this.#triedAtMs = nowMs;
      this.#reading = this.#read().finally(() => this.#reading = undefined);
    }
    await this.#reading;
  }

  async #read(): Promise<void> {
    const { read, clock } = this.#options;
    const failed = (why: string, cause?: unknown) => {
      this.#failure = why;
      this.#options.failed(why, cause);
    };
    try {
      const { createLocalJWKSet } = await import("./deps.ts");
      const keys = createLocalJWKSet(parseKeySet(await read()));
      this.#keys = keys;
      this.#readAtMs = clock.monotonicMs();
      this.generation++;
      if (!await canProve(keys)) failed("it contains no RS256, ES256 or EdDSA key");
    } catch (error) {
      const { message, cause } = errorOf(error);
      failed(message, cause);
    }
  }
}

/** A key that the platform refuses is as good as none. */
async function keyOf(keys: LocalJWKSet, header: JWTHeaderParameters): Promise<CryptoKey> {
  const { errors } = await import("./deps.ts");
  return await keys(header).catch((cause) => {
    throw cause instanceof errors.JOSEError
      ? cause
      : new errors.JWKSNoMatchingKey(undefined, { cause });
  });
}

async function canProve(keys: LocalJWKSet): Promise<boolean> {
  const { errors } = await import("./deps.ts");
  const found = await Promise.all(
    JWT_ALGORITHMS.map((alg) =>
      keyOf(keys, { alg }).then(() => true, (error) => !(error instanceof errors.JWKSNoMatchingKey))
    ),
  );
  return found.includes(true);
}
