/**
 * ReportBuffer: gathers the reports of attempts, until the host requests them as one batch.
 *
 * Intuition: reports of the same turn of the event loop are sent together. Progress and news are kept only as their latest values,
 * and log lines of one attempt as one list, so that a handler with many reports costs little.
 *
 * Bound: pending reports are at most the sandbox's attempts × (one end, one progress, one of news, a bounded log, its unanswered
 * durable reports); a handler is slowed by awaiting those.
 * @module
 */
import type { AttemptNews } from "../../actors/job/attempt/attempt.ts";
import { List, Map } from "../../handler/attempt/primordials.ts";
import type { LastLines } from "../pool/last_lines.ts";
import {
  LOG_LINES_PER_REPORT_MAX,
  type SandboxEvent,
  type SandboxReport,
} from "../pool/protocol.ts";

/** An attempt's slot. */
export interface SlotClaim {
  readonly slot: number;
  readonly sequence: number;
}

/** An attempt's reports since the last batch, except the durable ones. */
interface PendingReports {
  readonly place: SlotClaim;
  percent: number | null;
  news: AttemptNews | null;
  lines: string[];
}

/** The pending reports of one sandbox. */
export class ReportBuffer {
  readonly #defer: (flush: () => void) => void;
  readonly #lastLines: LastLines;
  #events = new List<SandboxEvent>();
  readonly #pending = new Map<number, PendingReports>();
  #take: ((events: readonly SandboxEvent[]) => void) | null = null;
  #deferred = false;

  /** `defer` calls back at the end of the current turn of the event loop; `lastLines` holds the lines until then. */
  constructor(defer: (flush: () => void) => void, lastLines: LastLines) {
    this.#defer = defer;
    this.#lastLines = lastLines;
  }

  /** Adds a durable report or an end, behind the attempt's earlier reports. */
  report(place: SlotClaim, report: SandboxReport): void {
    this.#flushPending(place.slot);
    this.#events.push([place.slot, place.sequence, report]);
    this.#wake();
  }

  /** Sets the attempt's progress. */
  progress(place: SlotClaim, percent: number): void {
    this.#pendingOf(place).percent = percent;
    this.#wake();
  }

  news(place: SlotClaim, news: AttemptNews): void {
    const pending = this.#pendingOf(place);
    pending.news = { ...pending.news, ...news };
    this.#wake();
  }

  /** Adds a line to the attempt's log. */
  log(place: SlotClaim, line: string): void {
    const pending = this.#pendingOf(place);
    if (pending.lines.length === LOG_LINES_PER_REPORT_MAX) {
      this.#addLines(pending);
      pending.lines = new List();
    }
    pending.lines.push(line);
    const { slot, sequence } = place;
    this.#lastLines.keep({ slot, sequence, line });
    this.#wake();
  }

  /** Passes all reports since the last batch to `take`, once, as soon as there are any. */
  collect(take: (events: readonly SandboxEvent[]) => void): void {
    this.#take = take;
    if (this.#events.length > 0 || this.#pending.size > 0) this.#wake();
  }

  #pendingOf(place: SlotClaim): PendingReports {
    let chatter = this.#pending.get(place.slot);
    if (!chatter) {
      this.#pending.set(
        place.slot,
        chatter = { place, percent: null, news: null, lines: new List() },
      );
    }
    return chatter;
  }

  #flushPending(slot: number): void {
    const chatter = this.#pending.get(slot);
    if (!chatter) return;
    this.#pending.delete(slot);
    this.#addLines(chatter);
    const { place: { sequence }, percent, news } = chatter;
    if (percent !== null) this.#events.push([slot, sequence, { kind: "progress", percent }]);
    if (news !== null) this.#events.push([slot, sequence, { kind: "news", news }]);
  }

  #addLines({ place: { slot, sequence }, lines }: PendingReports): void {
    if (lines.length > 0) this.#events.push([slot, sequence, { kind: "log", lines }]);
  }

  #wake(): void {
    if (this.#deferred || this.#take === null) return;
    this.#deferred = true;
    this.#defer(() => this.#flush());
  }

  #flush(): void {
    this.#deferred = false;
    const take = this.#take;
    if (take === null) return;
    this.#pending.forEach((_, slot) => this.#flushPending(slot));
    if (this.#events.length === 0) return;
    const events = this.#events;
    this.#events = new List();
    this.#take = null;
    this.#lastLines.forget();
    take(events);
  }
}
