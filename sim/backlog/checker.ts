/**
 * Backlog checker: a free slot waits a few round trips at most for a job that is due and allowed, and a job's cost
 * doesn't depend on how many others there are. It sees what handlers see, which node owns each job, and the reads of
 * the due index.
 *
 * Invariants: sim.B1. While a slot is free and a job could start, some job starts. sim.B2. Reads of the due index grow
 * with the starts, the time and the bounds, and not with the jobs that wait. sim.B3. While a key waits, no other key of
 * its queue has more than a few starts on the same node. sim.B4. On a node, a key's higher priorities start first,
 * unless the node has taken shards over: it learns of their jobs in the key's next turn.
 * sim.B5. No key exceeds its limits. sim.B6. Without limits, a key waits for no more starts than the keys that were there
 * have in a few rounds.
 * @module
 */
import { RATE_START_KEPT_MS } from "../../runtime/limits.ts";
import type { BacklogJob, BacklogPlan } from "./plan.ts";

/** How long a slot may be free in vain, ms: a call of the store takes up to 11. Longer if another node has the permit. */
const PATIENCE_MS = { usual: 300, permit: 2_500 } as const;
/** From the choice of a job to its handler's call, ms. */
const TRANSIT_MS = 200;
/** Starts of one key while another waits: its turns in the round under way, in the next, and in memory. */
const LEAD_MAX = 12;
/** The round under way, the next, and the keys in memory. */
const ROUNDS_MAX = 3;
/** Calls, and lanes and entries in their answers: for each start, each second of a node, and each lane of its bound. */
const READS_MAX = {
  calls: { start: 4, second: 16, lane: 4 },
  rows: { start: 20, second: 80, lane: 12 },
} as const;

export interface SeenJob extends BacklogJob {
  readonly id: string;
  /** Since when it is stored and due, ms. */
  sinceMs: number;
}

export interface BacklogCheckerOptions {
  readonly plan: BacklogPlan;
  readonly time: { readonly nowMs: number; after(ms: number, fire: () => void): unknown };
  readonly ownerOf: (job: SeenJob) => string | undefined;
  readonly fail: (checker: string, message: string) => void;
}

export class BacklogChecker {
  /** The jobs that the worker is to run, and hasn't begun. */
  readonly waiting = new Set<SeenJob>();
  readonly #running: SeenJob[] = [];
  /** By key. */
  readonly #lastStartMs = new Map<string, number>();
  /** By node and key. */
  readonly #startsMs = new Map<string, number[]>();
  /** By key: the number of starts by which it must have had one. */
  readonly #dueBy = new Map<string, number>();
  #starts = 0;
  #reads = { calls: 0, rows: 0 };
  #countedSinceMs = 0;
  #idleSinceMs = Infinity;
  /** Since when all shards have owners, and the worker is connected. */
  #steadySinceMs = Infinity;

  constructor(private readonly options: BacklogCheckerOptions) {}

  /** From now on the rules hold, or only the limits do. */
  setSteady(isSteady: boolean): void {
    this.#steadySinceMs = isSteady ? this.options.time.nowMs : Infinity;
    this.#startsMs.clear();
    this.#dueBy.clear();
  }

  /** Forgets the reads so far. */
  beginCount(): void {
    this.#reads = { calls: 0, rows: 0 };
    this.#countedSinceMs = this.options.time.nowMs;
  }

  read(rows: number): void {
    this.#reads.calls++;
    this.#reads.rows += rows;
  }

  began(job: SeenJob): void {
    const { time: { nowMs }, fail } = this.options;
    if (!this.#isAllowed(job, RATE_START_KEPT_MS)) fail("limits", `${job.key} is over its limit`); // (sim.B5)
    this.#running.push(job);
    this.#lastStartMs.set(job.key, nowMs);
    this.#idleSinceMs = Infinity;
    this.#starts++;
    if (!this.waiting.delete(job) || nowMs < this.#steadySinceMs) return;
    this.#checkOrder(job);
    this.#checkWaits(job);
  }

  ended(job: SeenJob): void {
    this.#running.splice(this.#running.indexOf(job), 1);
  }

  /** To be called many times a second (sim.B1). */
  look(): void {
    const { plan: { slots, nodes, limits }, time: { nowMs }, fail } = this.options;
    const job = nowMs >= this.#steadySinceMs && this.#running.length < slots &&
      this.waiting.values().find((job) => job.sinceMs <= nowMs && this.#isAllowed(job));
    this.#idleSinceMs = job ? Math.min(this.#idleSinceMs, nowMs) : Infinity;
    const idleMs = nowMs - this.#idleSinceMs;
    if (job && idleMs > PATIENCE_MS[nodes > 1 && limits.length > 0 ? "permit" : "usual"]) {
      fail(
        "progress",
        `a slot was free for ${idleMs} ms beside ${job.id} of ${job.queue}/${job.key}`,
      );
    }
  }

  /** (sim.B2) */
  checkCost(): void {
    const { plan: { nodes, window }, time: { nowMs }, fail } = this.options;
    const seconds = (nowMs - this.#countedSinceMs) / 1_000;
    for (const unit of ["calls", "rows"] as const) {
      const { start, second, lane } = READS_MAX[unit];
      const most = start * this.#starts + nodes * (second * seconds + lane * window.lanesMax);
      if (this.#reads[unit] <= most) continue;
      fail("cost", `${this.#starts} starts in ${seconds} s took ${this.#reads[unit]} ${unit}`);
    }
  }

  /** (sim.B6) */
  #checkWaits(started: SeenJob): void {
    const { plan: { limits, nodes }, time: { nowMs }, fail } = this.options;
    if (limits.length > 0 || nodes > 1) return;
    this.#dueBy.delete(started.key);
    const due = [...this.waiting].filter(({ sinceMs }) => sinceMs <= nowMs);
    for (const { key } of due) {
      if (!this.#dueBy.has(key)) {
        this.#dueBy.set(key, this.#starts + ROUNDS_MAX * due.length + LEAD_MAX);
      }
      if (this.#starts > this.#dueBy.get(key)!) fail("shares", `later keys keep ${key} waiting`);
    }
  }

  /** (sim.B3, sim.B4) */
  #checkOrder(job: SeenJob): void {
    const { plan: { nodes, crash }, time, ownerOf, fail } = this.options;
    const node = ownerOf(job);
    const own = [...this.#startsMs.get(`${node} ${job.key}`) ?? [], time.nowMs];
    this.#startsMs.set(`${node} ${job.key}`, own);
    const leadSinceMs = (own.at(-1 - LEAD_MAX) ?? -Infinity) - TRANSIT_MS;
    for (const other of this.waiting) {
      if (other.sinceMs > time.nowMs) continue;
      if (other.key === job.key) {
        if (nodes > 1 && crash !== "never") continue;
        if (other.priority <= job.priority || ownerOf(other) !== node) continue;
        time.after(TRANSIT_MS, () => {
          if (!this.waiting.has(other) || time.nowMs < this.#steadySinceMs) return;
          fail("priority", `${job.id} (${job.name}) started before ${other.id} (${other.name})`);
        });
      } else if (other.sinceMs < leadSinceMs && ownerOf(other) === node) {
        if ((this.#startsMs.get(`${node} ${other.key}`)?.at(-1) ?? 0) >= leadSinceMs) continue;
        fail("shares", `${job.key} has had over ${LEAD_MAX} starts, and ${other.key} none`);
      }
    }
  }

  /** `slackMs`: so much earlier than its rate says, because the start before may have been used late. */
  #isAllowed({ key }: SeenJob, slackMs = 0): boolean {
    const { plan: { limits }, time: { nowMs } } = this.options;
    const { concurrency, rate } = limits[0]?.perKey ?? {};
    if (rate) return nowMs + slackMs >= (this.#lastStartMs.get(key) ?? -Infinity) + rate.perMs;
    return !concurrency || this.#running.filter((job) => job.key === key).length < concurrency;
  }
}
