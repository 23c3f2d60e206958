/**
 * Contests: shares the room under a limit among runners that have different handlers.
 *
 * Intuition: a runner whose job ends is the first to ask for the room that this frees, and would keep it for ever. So it
 * yields while another runner that may have a free slot has a job that is before its own (wakeups.L8). Workers that poll
 * other nodes need a moment to say whether they have one.
 *
 * Invariant: dispatch.CT1. Room under a limit waits for another runner for `YIELD_MS` at most.
 * @module
 */
import type { LimitReached } from "../actors/limiter/local/admission.ts";
import type { Clock } from "../runtime/clock.ts";
import { baseLane, hasKey, laneWithoutKey } from "../runtime/snapshot.ts";
import type { Contest } from "../runtime/wakeups/wake_admission.ts";
import type { Slots } from "./slots.ts";
import { YIELD_MS } from "./workers/limits.ts";

/** Limits whose room waits at once: a runner doesn't go through thousands of keys to yield each. */
const YIELDS_MAX = 16;
/** Room that has waited in vain goes to whoever asks next. If nobody does, it may wait again after this long, ms. */
const FORFEIT_MS = 250;

export interface ContestsOptions {
  readonly clock: Clock;
  readonly slots: Pick<Slots, "tightestOf" | "refusalOf" | "groupsOf">;
  readonly matchAgain: () => void;
}

/** One per node. */
export class Contests {
  /** Since when the room under each limit has waited (monotonic, ms), the oldest first. */
  readonly #sinceMs = new Map<string, number>();
  #isTimed = false;

  constructor(private readonly options: ContestsOptions) {}

  /** `rivalsOf` returns the pools of other runners that may have a free slot; `isLast`: there is room for one job. */
  of(lane: string, rivalsOf: (isLast: boolean) => readonly string[]): Contest | undefined {
    const { slots } = this.options;
    const base = baseLane(lane);
    const limit = slots.tightestOf(base);
    if (limit === undefined || slots.refusalOf(base) !== null) return undefined;
    if (!this.#mayWait(limit.name)) return undefined;
    const { name, room } = limit;
    const rivals = rivalsOf(room <= 1);
    if (rivals.length === 0) return undefined;
    const isInGroup = (queue: string) => slots.groupsOf(queue).includes(name);
    const scope = name === laneWithoutKey(base) ? "queue" : name === base ? "key" : isInGroup;
    return { rivals, scope, yielded: () => this.#yielded(name) };
  }

  /** The room under that limit of the lane has gone, so it hasn't waited in vain. */
  refused(lane: string, limit: LimitReached): void {
    if (this.#sinceMs.size === 0) return;
    const base = baseLane(lane);
    if (hasKey(base)) this.#sinceMs.delete(base);
    if (limit === "no-queue") this.#sinceMs.delete(laneWithoutKey(base));
  }

  /** A job of this lane has got room. */
  won(lane: string): void {
    if (this.#sinceMs.size === 0) return;
    const base = baseLane(lane);
    const line = laneWithoutKey(base);
    for (const name of [base, line, ...this.options.slots.groupsOf(line)]) {
      this.#sinceMs.delete(name);
    }
  }

  /** (dispatch.CT1) */
  #mayWait(name: string): boolean {
    const nowMs = this.options.clock.monotonicMs();
    for (const [other, sinceMs] of this.#sinceMs) {
      if (nowMs - sinceMs >= FORFEIT_MS) this.#sinceMs.delete(other);
    }
    const sinceMs = this.#sinceMs.get(name);
    return sinceMs === undefined ? this.#sinceMs.size < YIELDS_MAX : nowMs - sinceMs < YIELD_MS;
  }

  #yielded(name: string): void {
    const { clock, matchAgain } = this.options;
    if (!this.#sinceMs.has(name)) this.#sinceMs.set(name, clock.monotonicMs());
    if (this.#isTimed) return;
    this.#isTimed = true;
    clock.after(YIELD_MS / 10, () => {
      this.#isTimed = false;
      matchAgain();
    });
  }
}
