/**
 * WaitRequests: answers what one running attempt asks about its waits and its stream, from its job and from that job's journals.
 * @module
 */
import { reportIfBug } from "../runtime/caught_bug.ts";
import { invariant } from "../runtime/fault.ts";
import { utf8Bytes } from "../runtime/json/text.ts";
import type { JournalLine } from "../runtime/store/port.ts";
import { itemsStream, outcomesStream } from "../actors/job/submitting/child_ids.ts";
import { charsOfEntry, type EmitReport } from "../actors/job/attempt/chunks.ts";
import type {
  ItemOutcome,
  WaitAnswer,
  WaitOutcome,
  WaitReport,
  WaitRequest,
} from "../actors/job/attempt/waits.ts";
import type { JobMessage, JobReply } from "../actors/job/messages.ts";
import type { FanOutQuotas } from "../actors/job/quota/quota_counter.ts";
import { type NumberedLine, outcomeOf } from "./history.ts";
import { decodeLine } from "../actors/job/attempt/step_journal.ts";

/** How often an attempt that runs steps beside open waits asks for their outcomes, ms. */
const ASK_EVERY_MS = 200;

/** The attempt's way to its job. Both functions wait while the store is away, and reject if the attempt is outdated. */
export interface JobLink {
  readonly token: string;
  readonly stepStream: string;
  /** The job's; undefined: its owner is too old to tell. */
  readonly queue: string | undefined;
  readonly quotas: FanOutQuotas;
  readonly nowMs: () => number;
  /** The steps that the job has stored. */
  readonly steps: () => number;
  /** Called with the number of waits that the job has begun. */
  readonly begun: (waits: number) => void;
  readonly ask: (message: JobMessage) => Promise<JobReply>;
  /** Some of the lines after the first `after` ones. */
  readonly read: (stream: string, after: number) => Promise<readonly JournalLine[]>;
}

export function refusalIn(reply: JobReply): WaitAnswer | undefined {
  if (reply.kind !== "done" || reply.refusal === undefined) return undefined;
  return { refusal: { message: reply.refusal, retryable: reply.mayRetry === true } };
}

/** The journal of steps has `outcomes` outcomes up to line `n`. */
export interface OutcomeCursor {
  readonly n: number;
  readonly outcomes: number;
}

const START: OutcomeCursor = { n: 0, outcomes: 0 };

export function cursorAfter(lines: readonly NumberedLine[]): OutcomeCursor {
  const { n, line } = lines.findLast(({ line }) => "wait" in line) ?? {};
  return line && "wait" in line ? { n: n!, outcomes: line.wait.number } : START;
}

export class WaitRequests {
  #cursor: OutcomeCursor;

  /** `cursor`: behind the outcomes that the attempt has begun with. */
  constructor(private readonly job: JobLink, cursor = START) {
    this.#cursor = cursor;
  }

  async answer(request: WaitRequest): Promise<WaitAnswer> {
    const { token, ask, read } = this.job;
    switch (request.kind) {
      case "wait":
        return await this.#report(request);
      case "items":
        return await this.#storeItems(request);
      case "cursor": {
        const { kind, name, turn, value } = request;
        return refusalIn(await ask({ kind, token, cursor: { name, turn, value } })) ?? {};
      }
      case "emit":
        return await this.#emit(request);
      case "undo": {
        const { name, turn, try: tries = 1, child, dropped } = request;
        invariant(child !== undefined, "the node reads an undo before it reaches the job");
        return refusalIn(
          await ask({ kind: "undoable", token, step: [name, turn, tries], child, dropped }),
        ) ?? {};
      }
      case "outcomes": {
        const lines = await read(outcomesStream(request.batch, request.page), request.after);
        const stored = lines.map(({ text }): ItemOutcome => JSON.parse(text));
        return { outcomes: stored.map(({ incarnation: _, ...outcome }) => outcome) };
      }
    }
  }

  async #storeItems(
    { batch = "", page, payloads }: Extract<WaitRequest, { kind: "items" }>,
  ): Promise<WaitAnswer> {
    const { token, ask, queue, quotas } = this.job;
    const line = JSON.stringify(payloads);
    let noRoom: string | undefined;
    if (queue !== undefined && quotas.holds({ queue })) {
      // What an earlier attempt has stored must not take the room for itself.
      if (await this.#lastLineOf(itemsStream(batch, page)) === line) return {};
      const full = await this.#takeRoom(queue, utf8Bytes(line));
      if (full !== undefined) noRoom = `the items of the fan-out can't be stored: ${full}`;
    }
    const { refusal } = refusalIn(await ask({ kind: "items", token, batch, page, line, noRoom })) ??
      {};
    return refusal === undefined
      ? {}
      : { refusal: { ...refusal, retryable: refusal.message === noRoom } };
  }

  async #emit({ first, entries }: EmitReport): Promise<WaitAnswer> {
    const { token, ask, queue, quotas } = this.job;
    const noRoom = queue !== undefined && quotas.holds({ queue })
      ? await this.#takeRoom(queue, entries.reduce((sum, entry) => sum + charsOfEntry(entry), 0))
      : undefined;
    const reply = await ask({ kind: "emit", token, report: { first, entries }, noRoom });
    return refusalIn(reply) ?? {};
  }

  /** Resolves with the reason if the queue's namespace has no room for so many bytes. */
  async #takeRoom(queue: string, bytes: number): Promise<string | undefined> {
    const { quotas } = this.job;
    // If the count fails, the previous one is used.
    await quotas.count().catch(reportIfBug);
    return quotas.takeItems(queue, bytes)?.detail;
  }

  async #lastLineOf(stream: string): Promise<string | undefined> {
    let last: JournalLine | undefined;
    for (;;) {
      const lines = await this.job.read(stream, last?.n ?? 0);
      if (lines.length === 0) return last?.text;
      last = lines.at(-1);
    }
  }

  async #report({ known, begin, awaited, revision }: WaitReport): Promise<WaitAnswer> {
    const { token, ask, steps, begun, nowMs } = this.job;
    const report = { known, begin, awaited, revision };
    const reply = await ask({ kind: "wait", token, report, steps: steps() });
    const waits = reply.kind === "done" ? reply.waits : undefined;
    if (waits === undefined) return refusalIn(reply)!;
    if (known > waits.ended) {
      const message = `known is ${known}, but the job has only ${waits.ended} outcomes of waits`;
      return { refusal: { message, retryable: false } };
    }
    begun(waits.begun);
    const ended = waits.ended > known ? await this.#outcomesAfter(known) : [];
    const isBehind = known + ended.length < waits.ended;
    const askInMs = isBehind ? 0 : Math.max(1, Math.min(ASK_EVERY_MS, waits.nextMs - nowMs()));
    return { begun: waits.isApplied, ended, signals: waits.signals, askInMs };
  }

  /** At least one, which must exist. */
  async #outcomesAfter(known: number): Promise<readonly WaitOutcome[]> {
    let { n, outcomes } = this.#cursor.outcomes <= known ? this.#cursor : START;
    const found: WaitOutcome[] = [];
    while (found.length === 0) {
      const lines = await this.job.read(this.job.stepStream, n);
      if (lines.length === 0) throw new Error("the outcome of a wait is not in the job's journal");
      for (const line of lines) {
        n = line.n;
        const entry = decodeLine(line.text);
        if (!("wait" in entry)) continue;
        outcomes = entry.wait.number;
        if (outcomes > known) found.push(outcomeOf(entry.wait));
      }
    }
    this.#cursor = { n, outcomes };
    return found;
  }
}
