/**
 * Limits: the limits of a whole queue, or of each of its keys.
 * @module
 */

/** At most `limit` starts in any span of `perMs`. */
export interface Rate {
  readonly limit: number;
  /** ms. */
  readonly perMs: number;
  /** How many starts may come at once after a pause, from 1 to `limit`; absent: `burstOf` chooses. */
  readonly burst?: number;
}

/** Limits of a queue, or of one key of it. */
export interface RunLimits {
  /** Attempts at once; null: any number. */
  readonly concurrency: number | null;
  /** Null: no limit. */
  readonly rate: Rate | null;
}

/** The limits of a queue and its keys. */
export interface QueueLimits extends RunLimits {
  /** The limits of each concurrency key. */
  readonly perKey: RunLimits;
  /** Absent: no key has limits of its own. */
  readonly keys?: KeyLimits | undefined;
}

/** Limits of single keys; where one is null, that of each key applies. */
export type KeyLimits = Readonly<Record<string, RunLimits>>;

/** Keys of one queue with limits of their own: every node holds them all. */
export const LIMITED_KEYS_MAX = 1_000;

/** Why a job is refused. */
export type Refusal = "concurrency" | "rate";

/** No limits. */
export const UNLIMITED: RunLimits = { concurrency: null, rate: null };

/** Tells whether there is any limit. */
export function isLimited({ concurrency, rate }: RunLimits): boolean {
  return concurrency !== null || rate !== null;
}

/** Tells whether two limits are the same. */
export function sameLimits(left: RunLimits, right: RunLimits): boolean {
  return left.concurrency === right.concurrency && left.rate?.limit === right.rate?.limit &&
    left.rate?.perMs === right.rate?.perMs && left.rate?.burst === right.rate?.burst;
}

/** Tells whether a queue or any of its keys is limited. */
export function hasAnyLimit(limits: QueueLimits): boolean {
  return everyLimitOf(limits).some(isLimited);
}

/** Tells whether a queue or any of its keys has a rate. */
export function hasAnyRate(limits: QueueLimits): boolean {
  return everyLimitOf(limits).some(({ rate }) => rate !== null);
}

function everyLimitOf(limits: QueueLimits): RunLimits[] {
  return [limits, limits.perKey, ...Object.values(limits.keys ?? {})];
}

/** The limits that `key` itself has. */
export function ownLimits(keys: KeyLimits | undefined, key: string): RunLimits {
  return keys !== undefined && Object.hasOwn(keys, key) ? keys[key]! : UNLIMITED;
}

/** The limits that apply to `key`. */
export function limitsOfKey(
  { perKey, keys }: Pick<QueueLimits, "perKey" | "keys">,
  key: string,
): RunLimits {
  const own = ownLimits(keys, key);
  if (own === UNLIMITED) return perKey;
  return { concurrency: own.concurrency ?? perKey.concurrency, rate: own.rate ?? perKey.rate };
}

/** Tells whether the same keys have the same limits. */
export function sameKeyLimits(left: KeyLimits | undefined, right: KeyLimits | undefined): boolean {
  return Object.keys({ ...left, ...right })
    .every((key) => sameLimits(ownLimits(left, key), ownLimits(right, key)));
}
