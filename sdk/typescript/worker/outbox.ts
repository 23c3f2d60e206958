/**
 * Outbox: the reports that have no verdict yet, in their order. They leave in batches, one batch at a time.
 * @module
 */
import { Buffer } from "node:buffer";
import type { Report, Verdict } from "./protocol.ts";

const BATCH_REPORTS_MAX = 1_000;
/** With the rest of the request, this stays under the 1 MiB that nginx allows. */
const BATCH_BYTES_MAX = 768 * 1024;
/** A node's limit. It may close the connection of a larger request before its 413 is read, so that is never sent. */
const REQUEST_BYTES_MAX = { before06: 3 * 1024 * 1024, now: 7 * 1024 * 1024 } as const;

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
  /** All nodes take large values. */
  readonly takesLarge?: boolean;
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

export class Outbox {
  #waiting: Entry[] = [];
  #sent: Entry[] = [];
  #seq = 0;
  #bytesMax = BATCH_BYTES_MAX;
  #sentBytes = 0;
  readonly #onReport: () => void;

  constructor(onReport: () => void) {
    this.#onReport = onReport;
  }

  nextSeq(): number {
    return ++this.#seq;
  }

  add(sender: Sender, report: Entry["report"], settle: Entry["settle"]): void {
    this.#waiting.push({ sender, seq: this.nextSeq(), report, text: undefined, settle });
    this.#onReport();
  }

  /** The next batch as a JSON list; undefined if nothing waits, or a batch is under way. */
  take(): string | undefined {
    if (this.#sent.length > 0) return undefined;
    const texts: string[] = [];
    let taken = 0;
    this.#sentBytes = 0;
    for (const entry of this.#waiting) {
      if (entry.sender.forgotten) entry.settle(STALE);
      else {
        const text = entry.text ??= textOf(entry);
        const size = Buffer.byteLength(text);
        if (size > (entry.sender.takesLarge ? REQUEST_BYTES_MAX.now : REQUEST_BYTES_MAX.before06)) {
          entry.settle(TOO_LARGE);
          taken++;
          continue;
        }
        const bytes = this.#sentBytes + size;
        if (texts.length === BATCH_REPORTS_MAX || texts.length > 0 && bytes > this.#bytesMax) break;
        this.#sentBytes = bytes;
        this.#sent.push(entry);
        texts.push(text);
      }
      taken++;
    }
    this.#waiting = this.#waiting.slice(taken);
    return texts.length === 0 ? undefined : `[${texts.join(",")}]`;
  }

  /** Ends the batch; reports without a verdict, or with `retry`, are the next to go. Tells whether there are such. */
  settle(verdicts: readonly Verdict[]): boolean {
    const again = this.#sent.filter((entry, at) => {
      const verdict = verdicts[at];
      if (verdict === undefined || verdict.verdict === "retry") return true;
      entry.settle(verdict);
      return false;
    });
    this.#sent = [];
    if (again.length > 0) this.#waiting = again.concat(this.#waiting);
    return again.length > 0;
  }

  /** Ends a batch that was too large: later ones are half as large, and a single report is refused. */
  settleTooLarge(): void {
    const isSingle = this.#sent.length === 1;
    if (!isSingle) this.#bytesMax = Math.floor(this.#sentBytes / 2);
    this.settle(isSingle ? [TOO_LARGE] : []);
  }

  /** Gives up all reports. */
  clear(): void {
    for (const entry of [...this.#sent.splice(0), ...this.#waiting.splice(0)]) entry.settle(STALE);
  }
}

function textOf({ sender: { token }, seq, report }: Entry): string {
  return JSON.stringify({ token, seq, ...(typeof report === "function" ? report() : report) });
}
