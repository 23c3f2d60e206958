/**
 * CallTurns: gives each call without a key the stored turn that has its own payload, so that calls of one name get the
 * right results in whatever order a replay makes them.
 * @module
 */
import type { OpenWaitRef } from "../../actors/job/attempt/waits.ts";
import { JSON, Map } from "../attempt/primordials.ts";
import type { Warn } from "../replay/warnings.ts";
import { useOf } from "../replay/entries.ts";

/** The calls of one name. */
interface Calls {
  /** The stored ones that no call has taken, in the order of their turns. */
  readonly free: (OpenWaitRef & { readonly turn: number })[];
  readonly taken: Set<number>;
  /** All turns up to this one are taken. */
  lastInRow: number;
  hasOtherPayload: boolean;
}

export class CallTurns {
  readonly #names = new Map<string, Calls>();
  readonly #warn: Warn;

  constructor(stored: readonly OpenWaitRef[], warn: Warn) {
    this.#warn = warn;
    for (const wait of stored) {
      const { kind, name, turn } = useOf(wait.id);
      if (kind === "call") this.#callsOf(name).free.push({ ...wait, turn });
    }
    this.#names.forEach(({ free }) => free.sort((one, other) => one.turn - other.turn));
  }

  /** Tells whether the next call of this name may be a stored one. */
  hasStored(name: string): boolean {
    return this.#callsOf(name).free.length > 0;
  }

  /** `payloadCheck`: undefined if only the order counts. */
  take(name: string, check: string, payloadCheck: (() => string) | undefined): number {
    const calls = this.#callsOf(name);
    const { free, taken } = calls;
    const own = free.length > 0 ? payloadCheck?.() : undefined;
    // Versions before 0.6.0 stored no `payloadCheck`. The `check` of an unnamed call is that of its payload.
    const match = own === undefined
      ? undefined
      : free.find((one) => one.check === check && (one.payloadCheck ?? own) === own);
    const turn = match?.turn ?? calls.lastInRow + 1;
    const stored = match ?? (free[0]?.turn === turn ? free[0] : undefined);
    if (stored !== undefined) free.splice(free.indexOf(stored), 1);
    taken.add(turn);
    while (taken.has(calls.lastInRow + 1)) calls.lastInRow++;
    calls.hasOtherPayload ||= own !== undefined && stored?.check === check &&
      (stored.payloadCheck ?? own) !== own;
    if (calls.hasOtherPayload && taken.size + free.length > 1) {
      this.#warn(
        `the call ${JSON.stringify(name)} got the result of a call with another payload. If ` +
          "these are different items, give each call a key",
      );
    }
    return turn;
  }

  #callsOf(name: string): Calls {
    let calls = this.#names.get(name);
    if (calls !== undefined) return calls;
    calls = { free: [], taken: new Set(), lastInRow: 0, hasOtherPayload: false };
    this.#names.set(name, calls);
    return calls;
  }
}
