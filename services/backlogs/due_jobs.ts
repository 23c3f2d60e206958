/**
 * DueJobs: how many jobs of each queue are due, and since when. Backlogs, metrics and alerts all count this way.
 * @module
 */
import { parseTally } from "../../actors/job/codec.ts";
import { KeptDue } from "../../actors/job/kept_due_driver.ts";
import { type DueReader, inGroups, oldestDue } from "../../actors/job/oldest_due_driver.ts";
import type { JobStateName } from "../../actors/job/state.ts";
import { deadline } from "../../runtime/async.ts";
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import { BEHIND_MS } from "./outlook.ts";
import { type Overdue, OverdueCounter } from "./overdue.ts";

export type States = Partial<Record<JobStateName, number>>;

/** The due jobs of a queue. */
export interface Due {
  /** All of its jobs. */
  readonly states: States;
  readonly count: number;
  /** Since when the oldest is due; the query's `nowMs` without one. */
  readonly oldestMs: number;
  /** For how long each of those that aren't pending had been due. */
  readonly agesMs: readonly number[];
  /** There may be more. */
  readonly isPartial: boolean;
}

export interface DueQuery {
  readonly tallies: ReadonlyMap<string, number>;
  readonly nowMs: number;
  /** Selects the queues that are worth reads of their own. Of the others, only pending jobs are counted. */
  readonly isWanted: (queue: string) => boolean;
  /** A count that takes longer goes on, and the one before it is used, ms; absent: it is waited for. */
  readonly patienceMs?: number;
}

interface DueJobsDeps {
  readonly clock: Clock;
  readonly store: DueReader;
  readonly isOrdered: (queue: string) => boolean;
}

const NONE: Overdue = {
  agesMs: [],
  oldestMs: Infinity,
  oldestIndexedMs: Infinity,
  isPartial: false,
};

export class DueJobs {
  readonly #overdue: OverdueCounter;
  readonly #kept: KeptDue;

  constructor(private readonly deps: DueJobsDeps) {
    this.#overdue = new OverdueCounter(deps.store, deps.clock);
    this.#kept = new KeptDue(deps.store);
  }

  /** For every queue that has jobs. Rejects with the faults of the store. */
  async read(query: DueQuery): Promise<Map<string, Due>> {
    const { store, isOrdered, clock } = this.deps;
    const { tallies, nowMs, isWanted, patienceMs = Infinity } = query;
    const untilMs = clock.monotonicMs() + patienceMs;
    const { oldest, hidden } = await oldestDue(store, {
      untilMs: nowMs,
      tallies,
      isWanted,
      kept: this.#kept,
    });
    const due = new Map<string, Due>();
    await inGroups([...statesByQueue(tallies)], async ([queue, states]) => {
      const indexedMs = oldest.get(queue) ?? nowMs;
      // Jobs that wait for their turn aren't in the due index, so such a queue may only seem to keep up.
      const mayBeOlder = isOrdered(queue) || hidden.has(queue);
      const isCounted = isWanted(queue) && (nowMs - indexedMs >= BEHIND_MS || mayBeOlder);
      const overdue = await Promise.all(
        (isCounted ? ["scheduled", "retrying"] as const : []).map((state) =>
          this.#overdueIn(queue, { state, stored: states[state] ?? 0, untilMs })
        ),
      );
      const agesMs = overdue.flatMap((one) => one.agesMs);
      due.set(queue, {
        states,
        count: (states.pending ?? 0) + agesMs.length,
        oldestMs: Math.min(
          indexedMs,
          ...overdue.map((one) => one.oldestMs),
          ...hidden.has(queue) ? overdue.map((one) => one.oldestIndexedMs) : [],
        ),
        agesMs,
        isPartial: overdue.some((one) => one.isPartial),
      });
    });
    return due;
  }

  async #overdueIn(
    queue: string,
    { state, stored, untilMs }: {
      readonly state: JobStateName;
      readonly stored: number;
      readonly untilMs: number;
    },
  ): Promise<Overdue> {
    if (stored === 0) return NONE;
    const { clock, isOrdered } = this.deps;
    const counting = this.#overdue.count(queue, state, { withHeld: isOrdered(queue) });
    const overdue = untilMs === Infinity
      ? await counting
      : await deadline(counting, Math.max(0, untilMs - clock.monotonicMs()), { clock })
        .catch(fallBackTo(this.#overdue.latest(queue, state) ?? { ...NONE, isPartial: true }));
    // The count may be older than the tally.
    return { ...overdue, agesMs: overdue.agesMs.slice(-stored) };
  }
}

function statesByQueue(tallies: ReadonlyMap<string, number>): Map<string, States> {
  const queues = new Map<string, States>();
  for (const [tally, count] of tallies) {
    const of = parseTally(tally);
    if (of === undefined) continue;
    const states = queues.get(of.queue);
    queues.set(of.queue, { ...states, [of.state]: (states?.[of.state] ?? 0) + count });
  }
  return queues;
}
