/**
 * Checker of signals for unique keys. It hears what senders are answered and what handlers get. Of the store it reads
 * only how jobs end, what is then in their mailboxes, and what their waits have taken. It knows nothing of keys,
 * receipts and successors.
 *
 * Invariants: sim.SG1. Each acknowledged signal is received by one wait of one job of its key, in its sender's order. Or
 * else a person has cancelled its job, or it is the last that an attempt has awaited before its job failed or missed its
 * deadline. Only such a signal may come out of order, after a retry by hand. sim.SG2. No signal is received twice, even
 * if it wasn't acknowledged. sim.SG3. A signal that was sent to a job's id reaches no other job. sim.SG5. A job that has
 * accepted a person's cancellation passes on no signals.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { BY_DEADLINE } from "../../actors/job/deadlines/cancel_time.ts";
import { EXPIRED_ERROR_NAME } from "../../actors/job/deadlines/expiry.ts";
import type { JobState } from "../../actors/job/state.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import type { Store, Write } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import { NEVER_AWAITED } from "./plan.ts";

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
  /** The last signal for the key that its awaited waits have taken, and the last that an attempt can have seen. */
  taken?: string;
  handling?: string | undefined;
  /** A person has asked to cancel it, whatever the answer was. */
  isUnwanted?: true;
  /** What it had left when a person's cancellation ended it, until it runs again. */
  withheld?: readonly string[];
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
  /** Those that may stay with their job. */
  readonly #excused = new Set<string>();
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

  askedToCancel(id: string): void {
    const job = this.#jobs.get(id);
    if (job) job.isUnwanted = true;
  }

  /** The acknowledged signals that a job has yet to receive. */
  get owed(): string[] {
    return [...this.#acknowledged]
      .filter((signal) => !this.#received.has(signal) && !this.#excused.has(signal));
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
    for (const [id, { withheld }] of this.#jobs) {
      if (withheld?.includes(signal)) fail(key, `${id} was cancelled, and has passed on ${signal}`); // (sim.SG5)
    }
    this.#received.set(signal, reception);
  }

  /** When all is at rest (sim.SG1). */
  judge(): void {
    const { fail } = this.report;
    for (const signal of this.owed) {
      fail(this.#sent.get(signal)!.key, `${signal} was acknowledged, and no job receives it`);
    }
    const latest = new Map<string, string>();
    for (const signal of this.#received.keys()) {
      if (!this.#acknowledged.has(signal) || this.#excused.has(signal)) continue;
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
    const state = decodeJob(job.stored as Snapshot);
    const { finishedAtMs, running } = state;
    const { stream, texts = [] } = lines ?? {};
    for (const text of stream === "log" ? [] : texts) {
      const { name, signal, result } = JSON.parse(text);
      if (signal === undefined || result === undefined || name === NEVER_AWAITED) continue;
      if (this.#isForKey(JSON.parse(result))) job.taken = JSON.parse(result);
    }
    if (running !== null) job.handling = job.taken;
    if (finishedAtMs === null) job.withheld = [];
    else if (!job.isOver) this.#ended(id, job, state);
    job.isOver = finishedAtMs !== null;
    job.isBeingCancelled = running?.cancelling === true;
  }

  #created(stored: Draft): void {
    if (stored.kind !== JOB_KIND) return;
    const key = decodeJob(stored as Snapshot).spec.uniqueKey!;
    if (this.#jobs.has(stored.id)) return this.report.fail(key, `${stored.id} is created twice`);
    this.#jobs.set(stored.id, { key, stored, isOver: false });
    this.report.note(key, `${stored.id} is created`);
  }

  #ended(id: string, job: StoredJob, { state, waits, cancelledBy, error }: JobState): void {
    const left = (waits?.mailbox ?? []).map(({ body }) => JSON.parse(body) as string)
      .filter((signal) => this.#isForKey(signal));
    this.report.note(job.key, `${id} is ${state}, and leaves [${left}]`);
    if (state !== "completed" && job.handling !== undefined) this.#excused.add(job.handling);
    if (!job.isUnwanted || state !== "cancelled" && !job.isBeingCancelled) return;
    for (const signal of left.concat(job.taken ?? [])) this.#excused.add(signal);
    if (cancelledBy !== BY_DEADLINE && error?.name !== EXPIRED_ERROR_NAME) job.withheld = left;
  }

  #isForKey(signal: string): boolean {
    return this.#sent.get(signal)!.to === undefined;
  }
}
