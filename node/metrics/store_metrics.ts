/**
 * StoreMetrics: measures every call of the store, and counts every write by its outcome.
 *
 * Intuition: it wraps the store that the whole node uses, so it sees everything: commits, their sizes, fenced writes,
 * reads, faults.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { Store, TransitionWrites, Write, WriteOutcome } from "../../runtime/store/port.ts";
import { isLinkCheck } from "../../runtime/store/link_check.ts";
import { type StoreOp, wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { type Histogram, HistogramMetric, type Metric } from "../../runtime/telemetry/meters.ts";
import { BATCH_BOUNDS, CALL_BOUNDS } from "./limits.ts";

export interface StoreMetricsOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** An actor was inserted, by an insert or with another's transition; in that case it may have existed. */
  readonly created: (draft: Draft) => void;
  /** Lines of a journal were committed with an actor's transition. */
  readonly wrote: (lines: NonNullable<TransitionWrites["lines"]>) => void;
}

export class StoreMetrics {
  readonly #options: StoreMetricsOptions;
  readonly #writes: Record<WriteOutcome["kind"], number> = {
    applied: 0,
    exists: 0,
    fenced: 0,
    conflict: 0,
    missing: 0,
  };
  readonly #faults = new Map<string, number>();
  readonly #calls = new Map<StoreOp, Histogram>();
  readonly #callSeconds = new HistogramMetric({
    name: "orrery_store_call_seconds",
    help: "Duration of other calls to the store, including failed ones.",
    bounds: CALL_BOUNDS,
  });
  readonly #commitSeconds = new HistogramMetric({
    name: "orrery_commit_seconds",
    help: "Duration of commits, from sending a batch to its durable answer.",
    bounds: CALL_BOUNDS,
  });
  readonly #commitWrites = new HistogramMetric({
    name: "orrery_commit_writes",
    help: "Writes in one commit.",
    bounds: BATCH_BOUNDS,
  });
  readonly #commit = this.#commitSeconds.series();
  readonly #batch = this.#commitWrites.series();

  constructor(options: StoreMetricsOptions) {
    this.#options = options;
  }

  /** `store`, measured. */
  wrap(store: Store): Store {
    const timed = wrapStore(store, (op, work) => this.#timed(this.#callOf(op), work));
    return { ...timed, apply: (batch) => this.#apply(store, batch) };
  }

  metrics(): Metric[] {
    return [
      this.#commitSeconds,
      this.#commitWrites,
      this.#callSeconds,
      {
        kind: "counter",
        name: "orrery_store_writes_total",
        help: "Writes by outcome; `fenced`: refused because another node owns the shard.",
        read: () =>
          Object.entries(this.#writes).map(([outcome, value]) => ({ labels: { outcome }, value })),
      },
      {
        kind: "counter",
        name: "orrery_store_faults_total",
        help: "Failed calls to the store.",
        read: () => [...this.#faults].map(([code, value]) => ({ labels: { code }, value })),
      },
    ];
  }

  #apply(store: Store, batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    this.#batch.observe(batch.length);
    return this.#timed(this.#commit, () => store.apply(batch)).then((outcomes) => {
      for (let at = 0; at < outcomes.length; at++) {
        const { kind } = outcomes[at]!;
        if (kind === "fenced" && isLinkCheck(batch[at]!)) continue;
        this.#writes[kind]++;
        if (kind === "applied") this.#cameWith(batch[at]!);
      }
      return outcomes;
    });
  }

  #cameWith(write: Write): void {
    if (write.kind === "insert") return this.#options.created(write.draft);
    if (write.kind !== "transition" || write.carries === undefined) return;
    const { inserts, lines } = write.carries;
    for (const draft of inserts ?? []) this.#options.created(draft);
    if (lines !== undefined) this.#options.wrote(lines);
  }

  async #timed<Answer>(histogram: Histogram, work: () => Promise<Answer>): Promise<Answer> {
    const { clock } = this.#options;
    const beganMs = clock.monotonicMs();
    try {
      return await work();
    } catch (error) {
      const code = error instanceof Fault ? error.code : "unexpected";
      this.#faults.set(code, (this.#faults.get(code) ?? 0) + 1);
      throw error;
    } finally {
      histogram.observe((clock.monotonicMs() - beganMs) / 1_000);
    }
  }

  #callOf(op: StoreOp): Histogram {
    let histogram = this.#calls.get(op);
    if (histogram === undefined) this.#calls.set(op, histogram = this.#callSeconds.series({ op }));
    return histogram;
  }
}
