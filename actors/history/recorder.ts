/**
 * Recorder: counts the changes of this node's jobs, and keeps the deltas until they are stored.
 *
 * Intuition: a job's owner counts what it commits, so each change is counted once in the cluster. That costs two
 * look-ups and a few additions.
 * @module
 */
import type { Draft } from "../../runtime/snapshot.ts";
import { JOB_KIND, label } from "../job/codec.ts";
import { stepRetriesIn } from "../job/waits/step_backoff.ts";
import { isControlTally } from "../job/stored/indexing.ts";
import { isRemoteControl } from "../queue/own_traffic.ts";
import type { JobSubscriber } from "../job/events.ts";
import type { Delta } from "./behaviour.ts";
import type { Change } from "./job_stats.ts";
import { MINUTE_MS } from "./ranges.ts";
import { SeriesTable } from "./series_table.ts";

/** Deltas that wait in memory while the store takes none, one a minute; beyond that the oldest is dropped. */
const UNSTORED_MAX = 120;

const [PENDING, NAME, QUEUE] = [label.state("pending"), label.name(""), label.queue("")];

/** The counts of one instance. */
export class Recorder implements JobSubscriber {
  #open: SeriesTable | undefined;
  #minuteMs = 0;
  #sequence = 0;
  #closed: Delta[] = [];

  constructor(private readonly boot: string) {}

  changed(events: readonly Change[]): void {
    for (const event of events) {
      const { atMs, before, after: { state, spec } } = event;
      // A purged job has lost its payload.
      if (isRemoteControl(before.spec)) continue;
      if (state !== before.state) this.#tableAt(atMs).of(spec.queue, spec.name).observe(event);
      const retries = stepRetriesIn(event);
      if (retries > 0) this.#tableAt(atMs).of(spec.queue, spec.name).retried += retries;
    }
  }

  /** Counts the jobs among new actors that are due at once. */
  inserted(drafts: readonly Draft[], atMs: number): void {
    for (const { kind, index: { labels, tally } } of drafts) {
      if (kind !== JOB_KIND || !labels.includes(PENDING) || isControlTally(tally)) continue;
      this.#tableAt(atMs).of(valueOf(QUEUE, labels), valueOf(NAME, labels)).arrived++;
    }
  }

  #tableAt(atMs: number): SeriesTable {
    // Changes are heard of slightly out of order: only a clock that was set back opens an earlier minute.
    if (Math.abs(atMs - this.#minuteMs) >= MINUTE_MS) this.#close();
    if (this.#open === undefined) {
      this.#open = new SeriesTable();
      this.#minuteMs = atMs - atMs % MINUTE_MS;
      this.#sequence++;
    }
    return this.#open;
  }

  /** All that is not known to be stored, oldest first. The last may still grow. */
  unstored(): Delta[] {
    const table = this.#open?.encode();
    if (table === undefined) return [...this.#closed];
    const open = { boot: this.boot, sequence: this.#sequence, minuteMs: this.#minuteMs, table };
    return [...this.#closed, open];
  }

  /** The delta to store next, which does not change any more; the same until it is {@link stored}. */
  next(): Delta | undefined {
    if (this.#closed.length === 0) this.#close();
    return this.#closed[0];
  }

  /** How many deltas wait. */
  get size(): number {
    return this.#closed.length + (this.#open === undefined ? 0 : 1);
  }

  stored(delta: Delta): void {
    this.#closed = this.#closed.filter((one) => one !== delta);
  }

  #close(): void {
    this.#closed = this.unstored().slice(-UNSTORED_MAX);
    this.#open = undefined;
  }
}

function valueOf(prefix: string, labels: readonly string[]): string {
  return labels.find((one) => one.startsWith(prefix))!.slice(prefix.length);
}
