/**
 * AttemptWriter: stores the steps, checkpoints and log lines of one attempt, and waits while that is impossible.
 *
 * Intuition: while the store is away or the job's shard moves, a refusal would fail the attempt and repeat the step's
 * work. So a write is repeated until it succeeds, or until the job says that the attempt is no longer its current one.
 * The store doesn't compare tokens when it adds journal lines, so the job is asked before each try of a step.
 * A step that has emitted is stored by the job itself (stream.E2).
 *
 * Invariants:
 *   dispatch.AW1. A write fails only if its attempt is no longer current, or with a fault that an operator must repair.
 *   dispatch.AW2. Lines whose write had an unknown outcome are written again only if the journal doesn't have them.
 *   dispatch.AW3. An attempt that times out after it had to wait for a write is interrupted: no attempt is used up.
 *   dispatch.AW4. An attempt that may have a successor reports its end only after its pending steps and checkpoints.
 *   dispatch.AW7. Steps are stored in the order of their reports, which is the order of a replay.
 *   dispatch.AW6. Lines that come in one turn with the attempt's end are stored in the end's commit, or else by
 *     themselves; never both.
 * @module
 */
import { fallBackTo } from "../runtime/caught_bug.ts";
import { delay } from "../runtime/async.ts";
import { exponentialBackoff } from "../runtime/backoff.ts";
import type { MessageOutcome } from "../runtime/actor/envelope.ts";
import type { Clock } from "../runtime/clock.ts";
import { Fault } from "../runtime/fault.ts";
import { type ActorId, actorId } from "../runtime/ids.ts";
import { JOURNAL_LINES_MAX, STORE_RETRY_MAX_MS, STORE_RETRY_MIN_MS } from "../runtime/limits.ts";
import type { JournalLine } from "../runtime/store/port.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import type { WaitAnswer, WaitRequest } from "../actors/job/attempt/waits.ts";
import type { AttemptKey, AttemptOutcome, CheckpointMarks } from "../actors/job/attempt/attempt.ts";
import type { JobMessage, JobReply } from "../actors/job/messages.ts";
import { LOG_STREAM } from "../actors/job/state.ts";
import type { FanOutQuotas } from "../actors/job/quota/quota_counter.ts";
import { type OutcomeCursor, refusalIn, WaitRequests } from "./wait_requests_driver.ts";

/** A write that takes this long has waited for the store, even if it never failed, ms. */
export const SLOW_WRITE_MS = 1_000;

/** Characters of the lines that an end may carry. */
const LAST_LINES_CHARS_MAX = 64 * 1024;

/** Steps that are stored together, and lines that are read for one answer, end with the one that reaches this size. */
const BATCH_CHARS = 512 * 1024;

const OUTDATED = "the attempt is no longer the job's current one";

/** Sends a job a message about its own work. */
export type SignalJob = (
  id: ActorId,
  message: JobMessage,
  settle: (settled: MessageOutcome<JobReply>) => void,
) => void;

/** What the writers of a node share. */
export interface AttemptWriterOptions {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "append" | "journal">;
  readonly signal: SignalJob;
  readonly quotas: FanOutQuotas;
  /** Called once, when the attempt is found not to be its job's current one. */
  readonly outdated: (key: AttemptKey) => void;
  readonly logLost: (key: AttemptKey, error: unknown) => void;
}

/** The job's answer about an attempt; `unknown`: there was none. */
type Standing = "current" | "outdated" | "unknown";

/** Lines that are added to a journal together. */
interface Batch {
  readonly lines: readonly string[];
  /** A write of them had an unknown outcome. */
  mayBeStored: boolean;
  /** It is one log line, which is dropped if the log turns out to have its text. */
  mayRepeat?: boolean;
  /** It is one step, which has emitted. */
  readonly emitter?: Emitter | undefined;
  /** Why the job has refused that step. */
  refusal?: WaitAnswer["refusal"] | undefined;
}

/** A step in the job's stream, and the number of its last chunk. */
type Emitter = Pick<Extract<JobMessage, { kind: "emitted-step" }>, "step" | "last">;

/** Takes an attempt's outcome, and the log lines to be stored with it. */
type ReportEnd = (outcome: AttemptOutcome, log?: readonly string[]) => void;

/** One for each running attempt that stores anything. */
export class AttemptWriter {
  readonly #options: AttemptWriterOptions;
  readonly #stepStream: string;
  readonly #queue: string | undefined;
  /** Lines in the journal of steps, including those on their way: beyond its bound it would drop the oldest. */
  #steps = 0;
  /** Waits that the job has begun: each has a line there, or will have. */
  #waits = 0;
  /** Steps that are not stored yet, oldest first, and the try that is under way (dispatch.AW7). */
  #unstored: Batch[] = [];
  #storing: Promise<boolean> | null = null;
  #waitRequests: WaitRequests | undefined;
  #cursor: OutcomeCursor | undefined;
  /** The latest checkpoint: one that is repeated must not overwrite a later one. */
  #checkpoint: { readonly value: string } & CheckpointMarks = { value: "null" };
  /** Log lines that are not stored yet, oldest first. */
  #backlog: Batch[] = [];
  /** `gathering`: until the end of this turn. `waiting`: the last write of log lines failed. */
  #logState: "idle" | "gathering" | "writing" | "waiting" = "idle";
  /** Some lines of the backlog were never sent to the store. */
  #hasUnsentLines = false;
  /** Steps and checkpoints that are not stored yet. */
  #pending = 0;
  /** Since when there have been any (monotonic, ms). */
  #pendingSinceMs = 0;
  #hasWaited = false;
  #end: { readonly outcome: AttemptOutcome; readonly report: ReportEnd } | null = null;
  #asking: Promise<Standing> | null = null;
  #isOutdated = false;
  #hasReportedEnd = false;

  constructor(
    readonly key: AttemptKey,
    { stepStream, queue, options }: {
      stepStream: string;
      queue?: string | undefined;
      options: AttemptWriterOptions;
    },
  ) {
    this.#stepStream = stepStream;
    this.#queue = queue;
    this.#options = options;
  }

  /** Earlier attempts have stored so many steps, and begun so many waits. New outcomes come behind `cursor`. */
  resumeAfter(steps: number, waits = 0, cursor?: OutcomeCursor): void {
    this.#cursor = cursor;
    this.#steps = steps;
    this.#waits = waits;
  }

  /** The steps that the job has stored, or is about to. */
  get steps(): number {
    return this.#steps;
  }

  /** Answers a request about the attempt's waits (dispatch.AW1). */
  wait(request: WaitRequest): Promise<WaitAnswer> {
    this.#waitRequests ??= new WaitRequests({
      token: this.key.token,
      stepStream: this.#stepStream,
      queue: this.#queue,
      quotas: this.#options.quotas,
      nowMs: () => this.#options.clock.wallMs(),
      steps: () => this.#steps,
      begun: (waits) => this.#waits = waits,
      ask: (message) => this.#ask(message),
      read: (stream, after) => this.#read(stream, after),
    }, this.#cursor);
    return this.#waitRequests.answer(request);
  }

  /** Adds a line to the journal of steps; resolves when it is durable (dispatch.AW1). */
  async step(line: string, emitter?: Emitter): Promise<void> {
    if (this.#steps + this.#waits >= JOURNAL_LINES_MAX) {
      throw new Error(`a job can have ${JOURNAL_LINES_MAX} steps at most`);
    }
    this.#steps++;
    const batch: Batch = { lines: [line], mayBeStored: false, emitter };
    this.#unstored.push(batch);
    try {
      await this.#persist(async () => {
        while (this.#unstored.includes(batch)) {
          this.#storing ??= this.#storeSteps().finally(() => this.#storing = null);
          if (!await this.#storing) return false;
        }
        return true;
      });
    } catch (error) {
      this.#unstored = this.#unstored.filter((one) => one !== batch);
      throw error;
    }
    const { refusal } = batch;
    if (refusal !== undefined) throw Object.assign(new Error(refusal.message), refusal);
  }

  /** One try to store the oldest steps. */
  async #storeSteps(): Promise<boolean> {
    const [oldest] = this.#unstored;
    if (oldest?.emitter !== undefined) return await this.#storeWithChunks(oldest, oldest.emitter);
    if (await this.check() !== "current") return false;
    let chars = 0;
    const end = this.#unstored.findIndex(({ lines: [line = ""], emitter }) =>
      emitter !== undefined || (chars += line.length) - line.length >= BATCH_CHARS
    );
    const batches = this.#unstored.slice(0, end === -1 ? undefined : end);
    if (!await this.#append(this.#stepStream, batches)) return false;
    this.#unstored = this.#unstored.filter((batch) => !batches.includes(batch));
    return true;
  }

  async #storeWithChunks(batch: Batch, emitter: Emitter): Promise<boolean> {
    const standing = await this.#send(
      { kind: "emitted-step", token: this.key.token, ...emitter, line: batch.lines[0]! },
      (reply) => batch.refusal = reply && refusalIn(reply)?.refusal,
    );
    if (standing === "current") this.#unstored = this.#unstored.filter((one) => one !== batch);
    return standing === "current";
  }

  async #ask(message: JobMessage): Promise<JobReply> {
    let reply: JobReply | undefined;
    await this.#persist(async () =>
      await this.#send(message, (given) => reply = given) === "current"
    );
    return reply!;
  }

  async #read(stream: string, after: number): Promise<readonly JournalLine[]> {
    const id = actorId(this.key.jobId);
    const query = { id, stream, after, limit: JOURNAL_LINES_MAX, bytesMax: BATCH_CHARS };
    let lines: readonly JournalLine[] = [];
    await this.#persist(async () => {
      try {
        lines = await this.#options.system.journal(query);
        return true;
      } catch (error) {
        if (!(error instanceof Fault) || !error.retryable) throw error;
        return false;
      }
    });
    return lines;
  }

  /** Resolves when this checkpoint, or a later one, is durable (dispatch.AW1). */
  async checkpoint(value: string, marks?: CheckpointMarks): Promise<void> {
    this.#checkpoint = { value, ...marks };
    const { token } = this.key;
    await this.#persist(async () =>
      await this.#send({ kind: "checkpoint", token, ...this.#checkpoint }) === "current"
    );
  }

  /**
   * Adds lines to the job's log, in their order, as soon as that is possible. `once`: it is one line, and is left out if
   * the log has the same text, from whatever time.
   */
  log(lines: readonly string[], options?: { readonly once: boolean }): void {
    this.#backlog.push({ lines, mayBeStored: false, mayRepeat: options?.once === true });
    this.#hasUnsentLines = true;
    // The journal would drop the oldest lines anyway.
    let count = this.#backlog.reduce((sum, batch) => sum + batch.lines.length, 0);
    while (count - this.#backlog[0]!.lines.length >= JOURNAL_LINES_MAX) {
      count -= this.#backlog.shift()!.lines.length;
    }
    if (this.#logState !== "idle") return;
    this.#logState = "gathering";
    queueMicrotask(() => this.#writeGathered());
  }

  /** Asks the job whether this attempt is its current one. */
  check(): Promise<Standing> {
    if (this.#isOutdated) return Promise.resolve("outdated");
    return this.#asking ??= this.#send({ kind: "commit-start", token: this.key.token })
      .finally(() => this.#asking = null);
  }

  /** A write has waited before it came here (dispatch.AW3). */
  noteWaiting(): void {
    this.#hasWaited = true;
  }

  /** The attempt has ended: calls `report` with the outcome that its job should get (dispatch.AW3, dispatch.AW4). */
  end(outcome: AttemptOutcome, report: ReportEnd): void {
    const log = this.#takeLastLines(outcome);
    if (log !== undefined) {
      this.#hasReportedEnd = true;
      return report(outcome, log);
    }
    this.#writeGathered();
    this.#end = { outcome, report };
    this.#reportEndIfReady();
  }

  /** The lines that can be stored with this outcome (dispatch.AW6). */
  #takeLastLines({ kind }: AttemptOutcome): readonly string[] | undefined {
    if (this.#logState !== "gathering" || this.#pending > 0) return undefined;
    if (this.#backlog.some(mayRepeat)) return undefined;
    if (kind !== "ok" && kind !== "error") return undefined;
    const lines = this.#backlog.flatMap((batch) => batch.lines);
    if (lines.reduce((sum, line) => sum + line.length, 0) > LAST_LINES_CHARS_MAX) return undefined;
    this.#backlog = [];
    this.#logState = "idle";
    return lines.slice(-JOURNAL_LINES_MAX);
  }

  #writeGathered(): void {
    if (this.#logState === "gathering") void this.#writeLog();
  }

  #reportEndIfReady(): void {
    if (this.#end === null || this.#hasReportedEnd) return;
    const { outcome, report } = this.#end;
    const isLast = outcome.kind === "ok" ? !outcome.continues : outcome.kind === "cancelled";
    if (!isLast && this.#pending > 0) return;
    // Whoever sees the job finished expects its whole log.
    if (this.#logState === "writing" && this.#hasUnsentLines) return;
    this.#hasReportedEnd = true;
    report(outcome.kind === "timeout" && this.#hasWaited ? TIMED_OUT_WAITING : outcome);
  }

  /** Repeats `write` until it returns true. */
  async #persist(write: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#options;
    if (this.#pending++ === 0) this.#pendingSinceMs = clock.monotonicMs();
    try {
      for (let failures = 0; !await write(); failures++) {
        if (this.#isOutdated || this.#hasReportedEnd) {
          throw new Error(OUTDATED);
        }
        this.#hasWaited = true;
        await this.#pause(failures);
      }
    } finally {
      this.#hasWaited ||= clock.monotonicMs() - this.#pendingSinceMs >= SLOW_WRITE_MS;
      this.#pendingSinceMs = clock.monotonicMs();
      this.#pending--;
      this.#reportEndIfReady();
    }
  }

  /** Writes the backlog. One write is under way at a time: a later one could overtake one that has to be repeated. */
  async #writeLog(): Promise<void> {
    let failures = 0;
    try {
      while (this.#backlog.length > 0) {
        if (failures === 0) this.#logState = "writing";
        const standing = failures > 0 ? await this.check() : "current";
        if (this.#backlog.some(mayRepeat)) await this.#dropRepeatedLines();
        // A job that has handled the attempt's own end calls it outdated, too: then its last lines get one more try.
        if (standing !== "unknown" && !this.#isOutdated && await this.#appendBacklog()) {
          failures = 0;
          continue;
        }
        if (standing === "outdated" || this.#isOutdated) throw new Error(OUTDATED);
        this.#logState = "waiting";
        this.#reportEndIfReady();
        await this.#pause(failures++);
      }
    } catch (error) {
      this.#backlog = [];
      this.#options.logLost(this.key, error);
    }
    this.#logState = "idle";
    this.#reportEndIfReady();
  }

  async #dropRepeatedLines(): Promise<void> {
    const id = actorId(this.key.jobId);
    const query = { id, stream: LOG_STREAM, after: 0, limit: JOURNAL_LINES_MAX };
    // If the log can't be read, a repeated line is better than a late one.
    const log = await this.#options.system.journal(query).catch(fallBackTo([]));
    const known = new Set(log.map(({ text }) => withoutTime(text)));
    this.#backlog = this.#backlog.filter((batch) =>
      !batch.mayRepeat || !known.has(withoutTime(batch.lines[0]!))
    );
    for (const batch of this.#backlog) batch.mayRepeat = false;
  }

  async #appendBacklog(): Promise<boolean> {
    const batches = [...this.#backlog];
    const appended = this.#append(LOG_STREAM, batches);
    this.#hasUnsentLines = false;
    this.#reportEndIfReady();
    if (!await appended) return false;
    this.#backlog = this.#backlog.filter((batch) => !batches.includes(batch));
    return true;
  }

  /** One try to add `batches` to a journal; false: it has to be repeated (dispatch.AW2). */
  async #append(stream: string, batches: readonly Batch[]): Promise<boolean> {
    const { system } = this.#options;
    const id = actorId(this.key.jobId);
    try {
      let missing = batches;
      if (batches.some(({ mayBeStored }) => mayBeStored)) {
        const journal = await system.journal({ id, stream, after: 0, limit: JOURNAL_LINES_MAX });
        const stored = new Set(journal.map(({ text }) => text));
        missing = batches.filter((batch) => !batch.mayBeStored || !stored.has(batch.lines.at(-1)!));
      }
      const lines = missing.flatMap((batch) => batch.lines).slice(-JOURNAL_LINES_MAX);
      return lines.length === 0 || await system.append({ id, stream, lines });
    } catch (error) {
      if (!(error instanceof Fault) || !error.retryable) throw error;
      if (error.ambiguous) { for (const batch of batches) batch.mayBeStored = true; }
      return false;
    }
  }

  /** Sends the job a message that it accepts only from its current attempt. */
  #send(message: JobMessage, replied?: (reply: JobReply | undefined) => void): Promise<Standing> {
    return new Promise((resolve) =>
      this.#options.signal(actorId(this.key.jobId), message, (settled) => {
        if (settled.kind === "handled") {
          replied?.(settled.reply);
        }
        const standing = standingOf(settled);
        if (standing === "outdated" && !this.#isOutdated && !this.#hasReportedEnd) {
          this.#isOutdated = true;
          this.#options.outdated(this.key);
        }
        resolve(standing);
      })
    );
  }

  #pause(failures: number): Promise<void> {
    const backoff = { minTimeout: STORE_RETRY_MIN_MS, maxTimeout: STORE_RETRY_MAX_MS / 2 };
    return delay(exponentialBackoff(failures, backoff), { clock: this.#options.clock });
  }
}

const TIMED_OUT_WAITING: AttemptOutcome = {
  kind: "interrupted",
  error: {
    name: "AttemptInterrupted",
    message: "the attempt timed out after it had to wait for the store or for a node",
  },
};

function standingOf(settled: MessageOutcome<JobReply>): Standing {
  if (settled.kind === "missing") return "outdated";
  if (settled.kind !== "handled") return "unknown";
  return settled.reply?.kind === "refused" ? "outdated" : "current";
}

function mayRepeat(batch: Batch): boolean {
  return batch.mayRepeat === true;
}

function withoutTime(logLine: string): string {
  return logLine.slice(logLine.indexOf(" ") + 1);
}
