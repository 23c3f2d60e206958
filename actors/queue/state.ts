/**
 * QueueState: the settings of one queue, kept by an actor of their own.
 *
 * Intuition: a queue exists as soon as a job names it, and needs no actor. Only a queue with changed settings has one,
 * so that they are durable and every node finds them.
 * @module
 */
import {
  isLimited,
  type KeyLimits,
  ownLimits,
  type QueueLimits,
  type RunLimits,
  UNLIMITED,
} from "../limiter/limits.ts";
import type { TenantSettings, TenantSettingsChange } from "../tenant/limits.ts";
import { changedPauses, type NamedPause, type PauseChange } from "./named_pauses.ts";

/** A queue's settings; they are all of its state. Its limits are cluster-wide. */
export interface QueueState extends QueueLimits {
  readonly name: string;
  /** Its due jobs wait; running ones go on. */
  readonly paused: boolean;
  /** Its turns for each turn of a queue of weight 1. A state has none for 1; a message without one changes none. */
  readonly weight?: number;
  readonly perKey: RunLimits & {
    /** The jobs of each key run one at a time, in the order of their acceptance (actors/order/). */
    readonly ordered?: boolean;
    /**
     * Jobs that handlers create get their parent's key (actors/job/submitting/inherited_keys.ts). Absent: 0.10.0 or earlier
     * has stored the queue, with its default or an explicit false (submit.IK4).
     */
    readonly inherit?: boolean;
  };
  /** Only patterns have any; never empty. */
  readonly pauses?: readonly NamedPause[];
  /** Only patterns have them, and only a {@link TenantsMessage} changes them. */
  readonly tenants?: TenantSettings;
  /**
   * Its limits, `weight`, `perKey` and `keys` are those of each node's configuration. Stored ones are then only a copy for nodes
   * before 0.9.0, which ignore this mark, and drop it when they change the queue.
   */
  readonly followsConfiguration?: true;
}

type SomeOf<Settings> = { readonly [Name in keyof Settings]?: Settings[Name] | undefined };

/** Changes of the limits of single keys: what is left out stays, null is removed. */
export type KeyChanges = Readonly<Record<string, SomeOf<RunLimits> | null>>;

/** What a user asks to change: what is left out stays, null is removed. */
export type AskedSettings = SomeOf<
  RunLimits & {
    readonly paused: boolean;
    readonly weight: number | null;
    readonly perKey: SomeOf<QueueState["perKey"]> | null;
  }
>;

/** New settings. Stored `keys` change only by `keyChanges`, so that changes of different keys at once all count. */
export type QueueUpdate = QueueState & {
  readonly keyChanges?: KeyChanges;
  /** With it, stored settings that it doesn't name stay, also those that have changed since the sender read them. */
  readonly asked?: AskedSettings;
  /** The only way in which stored `pauses` change. With it, all other stored settings stay. */
  readonly pauseChange?: PauseChange;
  /**
   * `pause`: only `paused` changes. `reset`: `paused` stays, and the queue follows the configuration again, whose
   * settings the update has. Absent: all settings are stored, and the queue no longer follows the configuration.
   */
  readonly only?: "pause" | "reset";
};

/** `now` with what was asked for in its place. */
export function withAsked(now: QueueState, asked: AskedSettings): QueueState {
  const { paused = now.paused, concurrency = now.concurrency, rate = now.rate, perKey } = asked;
  const inherit = perKey?.inherit ?? now.perKey.inherit;
  return {
    ...now,
    paused,
    concurrency,
    rate,
    ...(asked.weight !== undefined && { weight: asked.weight ?? 1 }),
    perKey: perKey === null ? { ...UNLIMITED, inherit: true } : {
      concurrency: perKey?.concurrency === undefined ? now.perKey.concurrency : perKey.concurrency,
      rate: perKey?.rate === undefined ? now.perKey.rate : perKey.rate,
      ...((perKey?.ordered ?? now.perKey.ordered) && { ordered: true }),
      ...(inherit !== undefined && { inherit }),
    },
  };
}

/** The settings after an update. */
export function updatedQueue(
  { keys, keyChanges = {}, pauses: before = [], pauseChange, only, ...all }: QueueUpdate,
): QueueState {
  const { followsConfiguration: _, asked: _asked, weight = 1, ...settings } = all;
  const { ordered, inherit, ...perKey } = settings.perKey;
  const pauses = pauseChange ? changedPauses(before, pauseChange) : before;
  const rest = {
    ...settings,
    ...(weight !== 1 && { weight }),
    perKey: { ...perKey, ...(ordered && { ordered }), ...(inherit !== undefined && { inherit }) },
    ...(pauses.length > 0 && { pauses }),
    ...(only !== undefined && { followsConfiguration: true as const }),
  };
  const next = new Map(Object.entries(keys ?? {}));
  for (const [key, change] of Object.entries(keyChanges)) {
    const now = ownLimits(keys, key);
    const { concurrency = now.concurrency, rate = now.rate } = change ?? UNLIMITED;
    next.set(key, { concurrency, rate });
  }
  const limited = [...next].filter(([, limits]) => isLimited(limits));
  return limited.length === 0 ? rest : { ...rest, keys: Object.fromEntries(limited) };
}

/** A queue's messages. */
export type QueueMessage = Omit<QueueUpdate, "name" | "keys" | "pauses"> & {
  readonly kind: "set";
  /** The `keys` in force on the sender's node. They count only in place of those of the configuration. */
  readonly keysInForce?: KeyLimits;
};

/** Changes a pattern's `tenants`, and nothing else. */
export interface TenantsMessage {
  readonly kind: "tenants";
  readonly change: TenantSettingsChange;
}

/** A queue's replies. */
export type QueueReply = { readonly kind: "set" };
