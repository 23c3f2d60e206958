/**
 * Outbox: the reports that have no verdict yet, in their order. They leave in batches, two at a time at most.
 *
 * Invariant: worker.OB1. An attempt's reports are in one batch at a time, so that none overtakes another.
 * @module
 */
import { Buffer } from "node:buffer";
import type { Report, Verdict } from "./protocol.ts";

const BATCHES_MAX = 2;
const BATCH_REPORTS_MAX = 1_000;
/** With the rest of the request, this stays under the 1 MiB that nginx allows. */
const BATCH_BYTES_MAX = 768 * 1024;
/** A node's limit. It may close the connection of a larger request before its 413 is read, so that is never sent. */
const REQUEST_BYTES_MAX = 3 * 1024 * 1024;

const STALE: Verdict = { verdict: "stale", message: "the attempt is over" };
const TOO_LARGE: Verdict = {
  verdict: "refused",
  message: "it is larger than the node, or a proxy in front of it, accepts in a request",
};

/** The attempt that a report belongs to. */
export interface Sender {
  readonly token: string;
  /** Its reports are no longer sent. */
  readonly forgotten: boolean;
}

interface Entry {
  readonly sender: Sender;
  readonly seq: number;
  /** A function is called when the report is first sent. */
  readonly report: Report | (() => Report);
  /** JSON; written when it is first sent. */
  text: string | undefined;
  /** Gets any verdict but `retry`. */
  readonly settle: (verdict: Verdict) => void;
}

/** Reports that are under way together. */
export interface Batch {
  /** A JSON list. */
  readonly text: string;
  readonly entries: readonly Entry[];
  readonly bytes: number;
}

export class Outbox {
  #waiting: Entry[] = [];
  #sent: Batch[] = [];
  #seq = 0;
  #bytesMax = BATCH_BYTES_MAX;
  readonly #onReport: () => void;

  constructor(onReport: () => void) {
    this.#onReport = onReport;
  }

  add(sender: Sender, report: Entry["report"], settle: Entry["settle"]): void {
    this.#waiting.push({ sender, seq: ++this.#seq, report, text: undefined, settle });
    this.#onReport();
  }

  /** The next batch; undefined if nothing can be sent now. */
  take(): Batch | undefined {
    if (this.#sent.length >= BATCHES_MAX || this.#waiting.length === 0) return undefined;
    const busy = new Set<Sender>();
    for (const { entries } of this.#sent) for (const { sender } of entries) busy.add(sender);
    const entries: Entry[] = [];
    const later: Entry[] = [];
    let [taken, bytes] = [0, 0];
    for (const entry of this.#waiting) {
      if (entry.sender.forgotten) entry.settle(STALE);
      else if (busy.has(entry.sender)) later.push(entry); // (worker.OB1)
      else {
        const size = Buffer.byteLength(entry.text ??= textOf(entry));
        const isFull = entries.length === BATCH_REPORTS_MAX ||
          entries.length > 0 && bytes + size > this.#bytesMax;
        if (size > REQUEST_BYTES_MAX) entry.settle(TOO_LARGE);
        else if (isFull) break;
        else {
          bytes += size;
          entries.push(entry);
        }
      }
      taken++;
    }
    this.#waiting = later.concat(this.#waiting.slice(taken));
    if (entries.length === 0) return undefined;
    const batch = { text: `[${entries.map(({ text }) => text).join(",")}]`, entries, bytes };
    this.#sent.push(batch);
    return batch;
  }

  /** Ends a batch; reports without a verdict, or with `retry`, are the next to go. Tells whether there are such. */
  settle(batch: Batch, verdicts: readonly Verdict[]): boolean {
    if (!this.#sent.includes(batch)) return false;
    const again = batch.entries.filter((entry, at) => {
      const verdict = verdicts[at];
      if (verdict === undefined || verdict.verdict === "retry") return true;
      entry.settle(verdict);
      return false;
    });
    this.#sent = this.#sent.filter((other) => other !== batch);
    if (again.length > 0) this.#waiting = again.concat(this.#waiting);
    return again.length > 0;
  }

  /** Ends a batch that was too large: later ones are half as large, and a single report is refused. */
  settleTooLarge(batch: Batch): void {
    const isSingle = batch.entries.length === 1;
    if (!isSingle) this.#bytesMax = Math.floor(batch.bytes / 2);
    this.settle(batch, isSingle ? [TOO_LARGE] : []);
  }

  /** Gives up all reports. */
  clear(): void {
    const sent = this.#sent.splice(0).flatMap(({ entries }) => entries);
    for (const entry of [...sent, ...this.#waiting.splice(0)]) entry.settle(STALE);
  }
}

function textOf({ sender: { token }, seq, report }: Entry): string {
  return JSON.stringify({ token, seq, ...(typeof report === "function" ? report() : report) });
}
