/**
 * Counter: a small actor for tests, with commits, replies, effects, crashes and wake-ups.
 * @module
 */
import type { AtomicWrites, Behaviour } from "../actor/behaviour.ts";
import { actorId, shardOf } from "../ids.ts";
import type { Indexing, Snapshot } from "../snapshot.ts";

/** A counter's messages. */
export type CounterMessage =
  /** Adds and commits; the `effect`s follow. */
  | {
    readonly kind: "add";
    readonly by: number;
    readonly effects?: readonly string[];
    readonly carries?: AtomicWrites;
  }
  /** Asks for the count; commits nothing. */
  | { readonly kind: "get"; readonly effects?: readonly string[] }
  /** Throws. */
  | { readonly kind: "crash" }
  /** Sets when it is woken, and whether it must stay in memory. */
  | { readonly kind: "plan"; readonly wakeAtMs: number | null; readonly resident?: boolean }
  | { readonly kind: "woken" }
  | { readonly kind: "overdue" }
  | { readonly kind: "adopted" };

/** A counter's state: all of it is in its head. */
export interface CounterState {
  readonly count: number;
  readonly wakeAtMs: number | null;
  readonly resident: boolean;
}

/** The counter as a kind of actor. A wake-up adds 100 and is not repeated. */
export const counter: Behaviour<CounterState, CounterMessage, number, string> = {
  kind: "counter",
  decode: ({ head }) => JSON.parse(head) as CounterState,
  encode: (state) => ({ head: JSON.stringify(state), index: indexOf(state) }),
  receive(state, message) {
    const effects = "effects" in message ? message.effects ?? [] : [];
    const to = (patch: Partial<CounterState>) => {
      const next = { ...state, ...patch };
      return { state: next, reply: next.count, effects };
    };
    switch (message.kind) {
      case "add":
        return {
          ...to({ count: state.count + message.by }),
          ...(message.carries !== undefined && { carries: message.carries }),
        };
      case "get":
        return { state, reply: state.count, effects };
      case "crash":
        throw new Error("crashed as told");
      case "plan":
        return to({ wakeAtMs: message.wakeAtMs, resident: message.resident ?? false });
      case "woken":
        if (state.wakeAtMs === null) return { state, reply: state.count, effects };
        return { ...to({ count: state.count + 100, wakeAtMs: null }), effects: ["woken"] };
      case "overdue":
        return { state, effects: ["overdue"] };
      case "adopted":
        return { state, effects: ["adopted"] };
    }
  },
  resident: ({ resident }) => resident,
  wakes: { wake: () => ({ kind: "woken" }), overdue: () => ({ kind: "overdue" }) },
  adopts: { label: "resident=true", message: { kind: "adopted" } },
};

/** The draft of a counter at 0, or with `state`. */
export function counterDraft(id: string, state: Partial<CounterState> = {}) {
  const whole: CounterState = { count: 0, wakeAtMs: null, resident: false, ...state };
  return {
    id: actorId(id),
    kind: "counter",
    createdAtMs: 1_000,
    body: "null",
    head: JSON.stringify(whole),
    index: indexOf(whole),
  };
}

/** A counter's first snapshot. */
export function counterSnapshot(id: string, options: { shards: number }): Snapshot {
  return { ...counterDraft(id), shard: shardOf(actorId(id), options.shards), version: 1 };
}

function indexOf(state: CounterState): Indexing {
  return {
    wakeAtMs: state.wakeAtMs,
    lane: "counter/a",
    rank: 0,
    expireAtMs: null,
    labels: [`resident=${state.resident}`],
    tally: "all",
  };
}
