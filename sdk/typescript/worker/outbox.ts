/**
 * Outbox: the reports that have no verdict yet, in their order. They leave in batches, one at a time in each lane.
 *
 * A node may take long over a report that got `retry`, so those are repeated in a lane of their own. Only the later
 * reports of the same attempts wait for them.
 * @module
 */
import { Buffer } from "node:buffer";
import type { Report, Verdict } from "./protocol.ts";

const BATCH_REPORTS_MAX = 1_000;
/** With the rest of the request, this stays under the 1 MiB that nginx allows. */
const BATCH_BYTES_MAX = 768 * 1024;
/** A node's limit. It may close the connection of a larger request before its 413 is read, so that is never sent. */
const REQUEST_BYTES_MAX = 7 * 1024 * 1024;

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

export type LaneName = "reports" | "repeats";

interface Lane {
  waiting: Entry[];
  sent: Entry[];
  sentBytes: number;
}

export class Outbox {
  readonly #lanes: Readonly<Record<LaneName, Lane>> = {
    reports: { waiting: [], sent: [], sentBytes: 0 },
    repeats: { waiting: [], sent: [], sentBytes: 0 },
  };
  #seq = 0;
  #bytesMax = BATCH_BYTES_MAX;
  readonly #onReport: () => void;

  constructor(onReport: () => void) {
    this.#onReport = onReport;
  }

  nextSeq(): number {
    return ++this.#seq;
  }

  add(sender: Sender, report: Entry["report"], settle: Entry["settle"]): void {
    this.#lanes.reports.waiting.push({
      sender,
      seq: this.nextSeq(),
      report,
      text: undefined,
      settle,
    });
    this.#onReport();
  }

  /** The next batch as a JSON list; undefined if nothing waits, or a batch is under way. */
  take(name: LaneName = "reports"): string | undefined {
    const lane = this.#lanes[name];
    if (lane.sent.length > 0 || lane.waiting.length === 0) return undefined;
    const repeating = name === "reports" ? this.#repeating() : undefined;
    const passed: Entry[] = [];
    const texts: string[] = [];
    let taken = 0;
    lane.sentBytes = 0;
    for (const entry of lane.waiting) {
      if (entry.sender.forgotten) entry.settle(STALE);
      else if (repeating?.has(entry.sender.token)) passed.push(entry);
      else {
        const text = entry.text ??= textOf(entry);
        const size = Buffer.byteLength(text);
        if (size > REQUEST_BYTES_MAX) {
          entry.settle(TOO_LARGE);
          taken++;
          continue;
        }
        const bytes = lane.sentBytes + size;
        if (texts.length === BATCH_REPORTS_MAX || texts.length > 0 && bytes > this.#bytesMax) break;
        lane.sentBytes = bytes;
        lane.sent.push(entry);
        texts.push(text);
      }
      taken++;
    }
    lane.waiting = passed.concat(lane.waiting.slice(taken));
    return texts.length === 0 ? undefined : `[${texts.join(",")}]`;
  }

  /** Ends the batch; reports without a verdict are the next to go. Tells whether any got `retry`. */
  settle(verdicts: readonly Verdict[], name: LaneName = "reports"): boolean {
    const { [name]: lane, repeats } = this.#lanes;
    const again: Entry[] = [];
    lane.sent.forEach((entry, at) => {
      const verdict = verdicts[at];
      if (verdict !== undefined && verdict.verdict !== "retry") entry.settle(verdict);
      else if (verdict === undefined || lane === repeats) again.push(entry);
      else repeats.waiting.push(entry);
    });
    lane.sent = [];
    if (again.length > 0) lane.waiting = again.concat(lane.waiting);
    return verdicts.some(({ verdict }) => verdict === "retry");
  }

  /** Ends a batch that was too large: later ones are half as large, and a single report is refused. */
  settleTooLarge(name: LaneName = "reports"): void {
    const { sent, sentBytes } = this.#lanes[name];
    const isSingle = sent.length === 1;
    if (!isSingle) this.#bytesMax = Math.floor(sentBytes / 2);
    this.settle(isSingle ? [TOO_LARGE] : [], name);
  }

  /** Gives up all reports. */
  clear(): void {
    for (const { sent, waiting } of [this.#lanes.repeats, this.#lanes.reports]) {
      for (const entry of [...sent.splice(0), ...waiting.splice(0)]) entry.settle(STALE);
    }
  }

  /** The tokens of the attempts that have reports to repeat, if there are any. */
  #repeating(): ReadonlySet<string> | undefined {
    const { sent, waiting } = this.#lanes.repeats;
    if (sent.length + waiting.length === 0) return undefined;
    return new Set([...sent, ...waiting].map(({ sender }) => sender.token));
  }
}

function textOf({ sender: { token }, seq, report }: Entry): string {
  return JSON.stringify({ token, seq, ...(typeof report === "function" ? report() : report) });
}
