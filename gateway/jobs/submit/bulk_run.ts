/**
 * BulkRun: submits a sequence of jobs, a bounded number at a time, and reports each one's fate.
 *
 * Intuition: the jobs that the source has at hand are submitted as a list. As many as two commits hold may be under
 * way. When they are, the source waits, and so do the client's bytes: that is the backpressure.
 *
 * Invariants: submit.K1. At most `inFlightMax` submissions are under way, and about `BULK_IN_FLIGHT_CHARS_MAX`;
 * none is added while the memory budget has no room.
 * submit.K2. Every item is reported once, with
 * its index in the source. submit.K3. A bad item harms no other. submit.K4. The source also waits when its pacer says so,
 * whatever becomes of the items.
 * @module
 */
import { type Claim, SMALL_BYTES } from "../../../runtime/memory/budget.ts";
import type { Pacer } from "../../../runtime/pacer.ts";
import { Problem } from "../../http/problem.ts";
import { BULK_IN_FLIGHT_CHARS_MAX } from "../../limits.ts";
import { jobWarnings, type Sender } from "../../schemas/request_warnings.ts";

/** Where the fates go; calls come in the order of completion. */
export interface BulkReport {
  /** `warnings` are about what was asked for. */
  accepted(index: number, id: string, warnings: readonly string[]): void;
  rejected(index: number, problem: Problem): void;
}

/** One parsed job of a bulk request. */
export interface BulkItem {
  readonly value: unknown;
  /** About how long its text is; absent: too short to count. */
  readonly chars?: number;
}

/** Takes the fate of the job at `at` of its list: its id, or why it was not accepted. */
export type TellFate = (at: number, fate: string | Problem, warnings?: readonly string[]) => void;

/** A longer list is submitted before the source has paused, so that the store can begin. */
const LIST_JOBS_MAX = 128;

/** What is kept of an item until its fate is known. Not its value: that may take twenty times its text. */
interface Pending {
  readonly index: number;
  readonly chars: number;
  readonly warnings: readonly string[];
}

/** One bulk request, whose items become `Job`s. */
export class BulkRun<Job> {
  accepted = 0;
  rejected = 0;
  #count = 0;
  #inFlight = 0;
  #inFlightChars = 0;
  #fitsBudget = true;
  #wake: (() => void) | null = null;
  /** The next list, and the items that its jobs came from. */
  #jobs: Job[] = [];
  #pending: Pending[] = [];

  constructor(
    private readonly options: {
      readonly read: (value: unknown, index: number) => Job | Problem;
      /** Submits a list, and tells each job's fate once. */
      readonly submit: (jobs: readonly Job[], tell: TellFate) => void;
      readonly report: BulkReport;
      readonly sender: Sender;
      readonly inFlightMax: number;
      readonly pacer: Pacer;
      /** Counts the submissions under way; absent: their source is counted as a whole. */
      readonly claim?: Claim | undefined;
    },
  ) {}

  /** Items taken so far. */
  get count(): number {
    return this.#count;
  }

  /** Takes the next item. A promise means: wait for it before the next one (submit.K1, submit.K4). */
  add(item: BulkItem | Problem): Promise<void> | undefined {
    const { pacer } = this.options;
    return this.#take(item)?.then(() => pacer.pause()) ?? pacer.pause();
  }

  #take(item: BulkItem | Problem): Promise<void> | undefined {
    const index = this.#count++;
    if (item instanceof Problem) return void this.#settle(index, item);
    const { value, chars = 0 } = item;
    const job = this.options.read(value, index);
    if (job instanceof Problem) return void this.#settle(index, job);
    this.#inFlight++;
    this.#addChars(chars);
    this.#pending.push({ index, chars, warnings: jobWarnings(value, this.options.sender) });
    const gathered = this.#jobs.push(job);
    if (gathered === LIST_JOBS_MAX) this.#submit();
    else if (gathered === 1) void Promise.resolve().then(() => this.#submit());
    return this.#hasRoom() ? undefined : this.#until(() => this.#hasRoom());
  }

  #submit(): void {
    const [jobs, pending] = [this.#jobs, this.#pending];
    if (jobs.length === 0) return;
    [this.#jobs, this.#pending] = [[], []];
    this.options.submit(jobs, (at, fate, more) => {
      const { index, chars, warnings } = pending[at]!;
      this.#inFlight--;
      this.#addChars(-chars);
      this.#settle(index, fate, more?.length ? [...warnings, ...more] : warnings);
      this.#wake?.();
    });
  }

  #addChars(chars: number): void {
    this.#inFlightChars += chars;
    const { claim } = this.options;
    // In steps, so that most jobs change nothing.
    const bytes = this.#inFlightChars - this.#inFlightChars % SMALL_BYTES;
    if (claim === undefined) return;
    this.#fitsBudget = claim.resize(bytes);
    if (!this.#fitsBudget) claim.force(bytes);
  }

  #hasRoom(): boolean {
    return this.#fitsBudget && this.#inFlight < this.options.inFlightMax &&
      this.#inFlightChars < BULK_IN_FLIGHT_CHARS_MAX;
  }

  /** Resolves when every item is reported. */
  async settled(): Promise<void> {
    if (this.#inFlight > 0) await this.#until(() => this.#inFlight === 0);
  }

  #settle(index: number, fate: string | Problem, warnings: readonly string[] = []): void {
    if (fate instanceof Problem) {
      this.rejected++;
      this.options.report.rejected(index, fate);
    } else {
      this.accepted++;
      this.options.report.accepted(index, fate, warnings);
    }
  }

  #until(reached: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = () => {
        if (!reached()) return;
        this.#wake = null;
        resolve();
      };
    });
  }
}
