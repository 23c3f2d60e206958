/**
 * Codec: converts a limiter between its actor's state and its stored form.
 *
 * Invariant: limiter.C4. `decodeLimiter` reverses the encoding.
 * @module
 */
import type { Stored } from "../../runtime/actor/behaviour.ts";
import type { ActorId, InstanceId } from "../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { type KeyLimits, type RunLimits, UNLIMITED } from "./limits.ts";
import type { Starts } from "./rate_window.ts";
import type { LimiterState, PermitHolder } from "./state.ts";

/** `Snapshot.kind` of a limiter. */
export const LIMITER_KIND = "limiter";

/** A holder in a head: instance, held, want, served, asked, heard. */
type StoredHolder = readonly [InstanceId, number, number, number, number, number];
/** A limit in a head: its key, holders, starts, even pace, own limits. */
type StoredLimit = readonly [
  string,
  readonly StoredHolder[],
  readonly Starts[],
  number,
  RunLimits?,
];

/** version · limits · limits of single keys · turns · limits by key */
interface Head {
  readonly v: number;
  readonly l: RunLimits;
  readonly k?: KeyLimits;
  readonly t: readonly (readonly [InstanceId, number])[];
  readonly g: readonly StoredLimit[];
}

/** Reads a limiter's snapshot; throws a `corrupt` fault. */
export function decodeLimiter({ id, head, body }: Snapshot): LimiterState {
  return decoded(id, "a limiter", () => {
    const { v, l, k, t, g } = withFields(JSON.parse(head) as Head, { v: "number", l: "object" });
    const { queue } = withFields(JSON.parse(body) as { readonly queue: string }, {
      queue: "string",
    });
    const gates = g.map(([key, holders, starts, evenMs, limits]) =>
      [key, {
        holders: holders.map(holderOf),
        window: { starts, evenMs },
        ...(limits && { limits }),
      }] as const
    );
    return {
      queue,
      version: v,
      limits: l,
      ...(k && { keys: k }),
      turns: new Map(t),
      gates: new Map(gates),
    };
  });
}

/** Writes the part of a limiter that changes. */
export function encodeLimiter({ version, limits, keys, turns, gates }: LimiterState): Stored {
  const head: Head = {
    v: version,
    l: limits,
    ...(keys && { k: keys }),
    t: [...turns],
    g: [...gates].map(([key, { holders, window, limits }]): StoredLimit => {
      const stored = [key, holders.map(storedOf), window.starts, window.evenMs] as const;
      return limits === undefined ? stored : [...stored, limits];
    }),
  };
  return {
    head: JSON.stringify(head),
    index: passiveIndexing(LIMITER_KIND),
  };
}

/** The draft of a limiter without claims. */
export function draftOfLimiter(
  queue: string,
  { id, nowMs }: { readonly id: ActorId; readonly nowMs: number },
): Omit<Draft, "shard"> {
  const fresh: LimiterState = {
    queue,
    version: 0,
    limits: UNLIMITED,
    turns: new Map(),
    gates: new Map(),
  };
  return {
    id,
    kind: LIMITER_KIND,
    createdAtMs: nowMs,
    body: JSON.stringify({ queue }),
    ...encodeLimiter(fresh),
  };
}

function holderOf([boot, held, want, servedMs, askedMs, heardMs]: StoredHolder): PermitHolder {
  return { boot, held, want, servedMs, askedMs, heardMs };
}

function storedOf({ boot, held, want, servedMs, askedMs, heardMs }: PermitHolder): StoredHolder {
  return [boot, held, want, servedMs, askedMs, heardMs];
}
