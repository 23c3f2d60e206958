/**
 * Checker of signals for unique keys. It hears what senders are answered and what handlers get. Of the store it reads
 * only how jobs end, what is then in their mailboxes and logs, and what their waits have taken. It knows nothing of keys,
 * receipts and successors.
 *
 * Invariants: sim.SG1. Each acknowledged signal is received by one wait of one job of its key, in its sender's order. Or
 * else it is with a job that has failed, was being cancelled or has read none, and whose log says so. Only such a signal may
 * come out of order, after a retry by hand. sim.SG2. No signal is received twice, even if it wasn't acknowledged.
 * sim.SG3. A signal that was sent to a job's id reaches no other job. sim.SG5. A job that has accepted a cancellation
 * passes on no signals.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import type { Store, Write } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";

/** Where a handler has got a signal. Its replays get it there again. */
export interface Reception {
  readonly job: string;
  readonly wait: string;
}

/** A signal's body is a text that no other has. */
export interface Sent {
  readonly key: string;
  readonly sender: string;
  /** Grows with each signal of its sender. */
  readonly number: number;
  /** The job to whose id it was sent; absent: it was sent to the key. */
  readonly to?: string;
}

interface StoredJob {
  readonly key: string;
  stored: Draft;
  /** The signals that its waits have taken since it last ended. */
  readonly taken: string[];
  isOver: boolean;
  /** As of its last write before its end. */
  isBeingCancelled?: boolean;
}

type Report = (key: string, message: string) => void;

export class SignalChecker {
  /** The store for the nodes. */
  readonly store: Store;
  commits = 0;
  readonly #sent = new Map<string, Sent>();
  readonly #acknowledged = new Set<string>();
  /** In the order in which they were first received. */
  readonly #received = new Map<string, Reception>();
  /** Those that a job has announced as left at some end. */
  readonly #announced = new Set<string>();
  readonly #jobs = new Map<string, StoredJob>();

  constructor(
    inner: Store,
    private readonly report: { readonly fail: Report; readonly note: Report },
  ) {
    this.store = {
      ...wrapStore(inner, (_op, work) => work()),
      apply: async (batch) => {
        const outcomes = await inner.apply(batch);
        this.commits += batch.length;
        for (const [at, write] of batch.entries()) {
          if (outcomes[at]?.kind === "applied") this.#read(write);
        }
        return outcomes;
      },
    };
  }

  /** The first job that hasn't ended. */
  get unfinished(): string | undefined {
    for (const [id, { isOver }] of this.#jobs) if (!isOver) return id;
    return undefined;
  }

  /** Oldest first. */
  jobsOf(key: string): string[] {
    return [...this.#jobs].flatMap(([id, job]) => job.key === key ? id : []);
  }

  sent(signal: string, sent: Sent): void {
    this.#sent.set(signal, sent);
  }

  acknowledged(signal: string): void {
    this.#acknowledged.add(signal);
  }

  isAcknowledged(signal: string): boolean {
    return this.#acknowledged.has(signal);
  }

  received(signal: string, reception: Reception): void {
    const { key, to = reception.job } = this.#sent.get(signal)!;
    const first = this.#received.get(signal);
    if (first?.wait === reception.wait) return;
    const { fail, note } = this.report;
    note(key, `${reception.job} receives ${signal}`);
    if (first) fail(key, `${signal} is received twice: by ${first.wait} and ${reception.wait}`); // (sim.SG2)
    if (to !== reception.job) fail(key, `${signal} was for ${to}, and is received by another job`); // (sim.SG3)
    if (this.#jobs.get(reception.job)?.key !== key) fail(key, `${signal} reaches another key`);
    this.#received.set(signal, reception);
  }

  /** When all is at rest (sim.SG1). */
  judge(): void {
    const { fail } = this.report;
    for (const signal of this.#acknowledged) {
      if (this.#received.has(signal) || this.#announced.has(signal)) continue;
      fail(this.#sent.get(signal)!.key, `${signal} was acknowledged, and is lost without a word`);
    }
    const latest = new Map<string, string>();
    for (const signal of this.#received.keys()) {
      if (!this.#acknowledged.has(signal) || this.#announced.has(signal)) continue;
      const { key, sender, number } = this.#sent.get(signal)!;
      const before = latest.get(sender);
      if (before !== undefined && this.#sent.get(before)!.number > number) {
        fail(key, `${before} has overtaken ${signal}`);
      }
      latest.set(sender, signal);
    }
  }

  /** It reads the write itself, because a job without retention may be deleted at once. */
  #read(write: Write): void {
    if (write.kind === "append") return;
    if (write.kind === "insert") return this.#created(write.draft);
    const { id, head, carries: { inserts = [], lines, body } = {} } = write;
    for (const draft of inserts) this.#created(draft);
    const job = this.#jobs.get(id);
    if (job === undefined) return;
    job.stored = { ...job.stored, head, body: body ?? job.stored.body };
    const { state, finishedAtMs, waits, running } = decodeJob(job.stored as Snapshot);
    const { stream, texts = [] } = lines ?? {};
    for (const text of stream === "log" ? [] : texts) {
      const { signal, result } = JSON.parse(text);
      if (signal !== undefined && result !== undefined) job.taken.push(JSON.parse(result));
    }
    if (finishedAtMs !== null && !job.isOver) {
      const mailbox = (waits?.mailbox ?? []).map(({ body }) => JSON.parse(body) as string);
      this.#ended(id, { job, state, mailbox, log: stream === "log" ? texts.join("\n") : "" });
    }
    job.isOver = finishedAtMs !== null;
    job.isBeingCancelled = running?.cancelling === true;
  }

  #created(stored: Draft): void {
    if (stored.kind !== JOB_KIND) return;
    const key = decodeJob(stored as Snapshot).spec.uniqueKey!;
    if (this.#jobs.has(stored.id)) return this.report.fail(key, `${stored.id} is created twice`);
    this.#jobs.set(stored.id, { key, stored, taken: [], isOver: false });
    this.report.note(key, `${stored.id} is created`);
  }

  #ended(
    id: string,
    { job, state, mailbox, log }: {
      readonly job: StoredJob;
      readonly state: string;
      readonly mailbox: readonly string[];
      readonly log: string;
    },
  ): void {
    const isForKey = (signal: string) => this.#sent.get(signal)!.to === undefined;
    const left = mailbox.filter(isForKey);
    const { key } = job;
    this.report.note(key, `${id} is ${state}, and leaves [${left}]`);
    const count = Number(/(\d+) unread signals? of its unique key/.exec(log)?.[1] ?? 0);
    if (job.isBeingCancelled && count < left.length) {
      this.report.fail(key, `${id} was being cancelled, and doesn't keep its signals`); // (sim.SG5)
    }
    if (count > 0) {
      if (count !== left.length) this.report.fail(key, `${id} announces ${count} signals`);
      const read = [...this.#received].find(([signal, by]) =>
        by.job === id && isForKey(signal) && job.taken.includes(signal)
      );
      if (state === "completed" && read && !job.isBeingCancelled) {
        this.report.fail(key, `${id} has read ${read[0]}, and still has no successor`);
      }
      for (const signal of left) this.#announced.add(signal);
    }
    const last = job.taken.splice(0).findLast(isForKey);
    if (last !== undefined && /may still have been handling/.test(log)) this.#announced.add(last);
  }
}
