/**
 * Dispatcher: connects job actors with the executor, in both directions.
 *
 * Intuition: it is the admission control for jobs' wake-ups, performs a job's effects after their commit, and passes
 * attempts' reports to their jobs. All decisions about a job are made by the reducer.
 *
 * Invariants: dispatch.Q1–dispatch.Q3 (slots), and
 *   dispatch.X1. An outcome is sent to its job until the job has handled it: an unreachable store or a full mailbox
 *     only delays it.
 *   dispatch.X2. A step or checkpoint resolves when it is durable, never before; after the attempt's end it is refused.
 *   dispatch.X3. Progress is sent at most once per `PROGRESS_EVERY_MS` and attempt; the latest value wins.
 *   dispatch.X4. A start whose commit was confirmed only after its actor was dropped is not lost: when a job says that
 *     an attempt runs here which was never ordered, it gets an end for it.
 *   dispatch.X6. An attempt goes to another node only when this one is full, its queue has no limit of its own, and
 *     that node accepts it: a full node refuses, and the job is due again as before.
 *   dispatch.X5. An attempt that is aborted while its steps are being read is never passed to the executor.
 *   dispatch.X7. An attempt that is no longer its job's current one is aborted. The job's owner says so when it gives
 *     the attempt up; since that message may be lost, every attempt in a cluster also asks, each `CHECK_EVERY_MS`.
 *   dispatch.X8. An attempt that can't wait or continue because a node is too old postpones its job, and says why.
 *   dispatch.PS1. An attempt whose start is provisional has a slot until its start or its end is committed, so that a
 *     crash repeats no more of them than there are slots.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { unreachable } from "../../runtime/fault.ts";
import { QUARANTINE_MS, STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import type { DueEntry, Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { AdmissionResult, WakeAdmission } from "../../runtime/wakeups/wake_admission.ts";
import { isPostponed, untilUpgrade } from "../continuation/postponement.ts";
import {
  REVISION,
  WAIT_REFUSED,
  type WaitAnswer,
  type WaitRequest,
} from "../continuation/waits.ts";
import type {
  AttemptKey,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
  Executor,
  KeptStep,
} from "../executor/port.ts";
import type { JobEvents } from "../job/events.ts";
import type { AbortReason, ExecutorPlace, JobEffect, JobMessage } from "../job/messages.ts";
import { LOG_STREAM } from "../job/state.ts";
import {
  AttemptWriter,
  type AttemptWriterOptions,
  type SignalJob,
} from "./attempt_writer_driver.ts";
import type { AttemptDispatch, RemoteExecutors } from "./remote_executors.ts";
import type { Slots } from "./slots.ts";
import { decodeLines, type History, type NumberedLine, readHistory } from "./history.ts";
import type { HistoryGate } from "./history_gate_driver.ts";
import { HistoryReader } from "./history_reader_driver.ts";
import { encodeStep, stepStream, withoutValues } from "./step_journal.ts";

/** How often an attempt's progress is sent to its job, ms. */
export const PROGRESS_EVERY_MS = 250;
/** How often the attempts of a node in a cluster ask their jobs whether they are still current, ms. */
export const CHECK_EVERY_MS = 1_000;

const NO_CONTINUING = "continuing as new needs version 0.4.0 on every node";

const NO_ROOM: AttemptOutcome = {
  kind: "interrupted",
  error: { name: "AttemptInterrupted", message: "the node had no memory free for its steps" },
  begun: false,
  noWorker: true,
};

/** What the dispatcher needs of its node. */
export interface DispatcherOptions {
  readonly clock: Clock;
  readonly slots: Slots;
  readonly system: Pick<ActorSystem, "append" | "journal">;
  readonly signal: SignalJob;
  /** The other nodes' dispatchers; absent: this node is alone and runs every attempt. */
  readonly remote?: RemoteExecutors | undefined;
  /** Bounds the histories in memory; absent: nothing does. */
  readonly histories?: HistoryGate | undefined;
  /** True: the executor gets histories without their results, which it reads elsewhere. */
  readonly omitsValues?: boolean;
  /** See {@link AttemptWriterOptions}. */
  readonly mayEndWithLog?: AttemptWriterOptions["mayEndWithLog"];
  readonly quotas?: AttemptWriterOptions["quotas"];
  /** Why jobs can't wait at present: another node is too old. Absent, or null: they can. */
  readonly whyNoWaits?: (() => string | null) | undefined;
  /** False while a node doesn't know the worker protocol's present revision; absent: never. */
  readonly hasRevision?: (() => boolean) | undefined;
  /** Capacity is free again in this lane. */
  readonly capacityFreed: (lane: string) => void;
  /** Who hears of jobs' changes. */
  readonly events: Pick<JobEvents, "publish">;
  readonly log: (
    level: "warn" | "error",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

type DispatchedExecutor = Pick<Executor, "run" | "abort" | "knows" | "workers">;

/** One per node for its own attempts, and one for those of remote workers (actors/worker/). */
export class Dispatcher implements WakeAdmission, AttemptReports {
  readonly #options: DispatcherOptions;
  #executor: DispatchedExecutor | undefined;
  readonly #progress = new Map<string, { key: AttemptKey; percent: number }>();
  #progressTimed = false;
  #logTime = { atMs: NaN, text: "" };
  /** The writers of the running attempts, by token. */
  readonly #writers = new ChurnMap<string, AttemptWriter>();
  readonly #writerOptions: AttemptWriterOptions;
  readonly #reader: HistoryReader;
  #checkTimed = false;
  /** Attempts whose steps are being read, by token: the executor does not have them yet (dispatch.X5). */
  readonly #preparing = new Map<string, AttemptKey>();
  /** Actors that are being woken for a slot of another node (dispatch.X6). */
  readonly #reservedRemotely = new Map<ActorId, ExecutorPlace>();
  /** Tokens of ended attempts whose jobs have not handled the end yet (dispatch.X1). */
  readonly #unacknowledged = new Set<string>();
  /** Tokens of attempts whose start is not committed yet (dispatch.PS1). */
  readonly #provisional = new Set<string>();

  constructor(options: DispatcherOptions) {
    this.#options = options;
    const { clock, system, signal, log } = options;
    this.#reader = new HistoryReader(system);
    this.#writerOptions = {
      clock,
      system,
      signal,
      mayEndWithLog: options.mayEndWithLog,
      quotas: options.quotas,
      isProvisional: (token) => this.#provisional.has(token),
      outdated: ({ token }) => this.abort(token, "lost"), // (dispatch.X7)
      logLost: ({ jobId }, error) =>
        log("warn", "job log lines lost", { event: "job.log-lost", job: jobId, error }),
    };
  }

  /** Tells whether an attempt of this lane may run before its start is committed: nobody counts it. */
  mayStartProvisionally(lane: string): boolean {
    return !this.#options.slots.isLimited(lane);
  }

  /** Connects the executor, which was created with this dispatcher as its listener. */
  join(executor: DispatchedExecutor): void {
    this.#executor = executor;
  }

  /** Tells whether this node has a handler of that name. */
  knows(name: string): boolean {
    return this.#executor?.knows(name) === true;
  }

  /** Ended attempts whose jobs have not handled the end yet: a node that left now would lose them (dispatch.X1). */
  get unacknowledged(): number {
    return this.#unacknowledged.size;
  }

  /** On this node if there is room, else on another one that probably has some (dispatch.X6). */
  reserve(entry: DueEntry): AdmissionResult {
    const { slots, remote } = this.#options;
    const room = slots.reserve(entry);
    if (room === "held") return room;
    if (this.#reservedRemotely.has(entry.id) || !slots.isFull(entry)) return room;
    const place = remote?.pick();
    if (place === undefined) return "no-slot";
    this.#reservedRemotely.set(entry.id, place);
    return "held";
  }

  /** The node whose slot is reserved for this actor; undefined: this one. */
  executorOf(id: ActorId): ExecutorPlace | undefined {
    return this.#reservedRemotely.get(id);
  }

  wakeEnded(entry: DueEntry): void {
    this.#reservedRemotely.delete(entry.id);
    const lane = this.#options.slots.settled(entry.id);
    if (lane !== undefined) this.#options.capacityFreed(lane);
  }

  /** Performs an effect of a job (actor.B2). */
  perform(effect: JobEffect, snapshot: Snapshot): void {
    switch (effect.kind) {
      case "run": {
        const { order, repeated, boot, provisional } = effect;
        if (provisional) this.#provisional.add(order.key.token);
        const dispatch = { order, repeated, lane: snapshot.index.lane };
        const { remote } = this.#options;
        if (remote === undefined || boot === remote.boot) return this.#run(dispatch);
        return remote.run(boot, dispatch, () => this.#refused(order.key));
      }
      case "abort": {
        const { remote: away } = this.#options;
        const { boot, key, reason } = effect;
        if (away && boot !== away.boot) return away.abort(boot, { ...key, reason });
        return this.abort(key.token, reason);
      }
      case "confirm": {
        const { remote: away } = this.#options;
        if (away && effect.boot !== away.boot) return away.confirm(effect.boot, effect.key);
        return this.confirm(effect.key);
      }
      case "take-over":
        return; // Only remote workers' attempts are taken over.
      case "changed": {
        const { clock, events } = this.#options;
        const { before, after } = effect;
        const { id, version } = snapshot;
        if (before.running === null && after.running !== null) {
          this.#startSettled(after.running.token);
        }
        return events.publish({ id, version, atMs: clock.wallMs(), before, after });
      }
      default:
        return unreachable(effect);
    }
  }

  /** Runs an attempt of another node's job; false when there is no room for it (dispatch.X6). */
  accept(dispatch: AttemptDispatch): boolean {
    const { slots } = this.#options;
    const { token, jobId } = dispatch.order.key;
    if (slots.has(token)) return true;
    // A job that was offered to this node has its slot already.
    const job = {
      id: actorId(jobId),
      lane: dispatch.lane,
      wakeAtMs: dispatch.order.notBeforeMs,
      rank: 0,
    };
    if (!slots.isReserved(job) && slots.reserve(job) !== "held") return false;
    this.#run(dispatch);
    return true;
  }

  progress(key: AttemptKey, percent: number): void {
    this.#progress.set(key.token, { key, percent });
    if (this.#progressTimed) return;
    this.#progressTimed = true;
    this.#options.clock.after(PROGRESS_EVERY_MS, () => {
      this.#progressTimed = false;
      for (const token of [...this.#progress.keys()]) this.#sendProgress(token);
    });
  }

  log(key: AttemptKey, lines: readonly string[]): void {
    const atMs = this.#options.clock.wallMs();
    if (atMs !== this.#logTime.atMs) this.#logTime = { atMs, text: new Date(atMs).toISOString() };
    const at = this.#logTime.text;
    this.#writers.get(key.token)?.log(lines.map((line) => `${at} ${line}`));
  }

  async step(key: AttemptKey, ...[name, result, turn, effects]: KeptStep): Promise<void> {
    const atMs = this.#options.clock.wallMs();
    await this.#writerOf(key).step(encodeStep({ name, result, turn, effects, atMs }));
  }

  async wait(key: AttemptKey, request: WaitRequest): Promise<WaitAnswer> {
    const writer = this.#writerOf(key);
    const message = request.kind === "outcomes" ? null : this.#options.whyNoWaits?.();
    if (!message) return await writer.wait(request);
    writer.whyUpgradeFirst = message;
    return { refusal: { message, retryable: true } };
  }

  async checkpoint(key: AttemptKey, value: string, final?: true): Promise<void> {
    await this.#writerOf(key).checkpoint(value, final);
  }

  #writerOf({ token }: AttemptKey): AttemptWriter {
    const writer = this.#writers.get(token);
    if (writer === undefined) throw new Error("the attempt is over"); // (dispatch.X2)
    return writer;
  }

  ended(key: AttemptKey, reported: AttemptOutcome): void {
    const { slots } = this.#options;
    const writer = this.#writers.get(key.token);
    if (writer === undefined) return;
    const outcome = this.#checked(reported, writer);
    this.#writers.delete(key.token);
    this.#preparing.delete(key.token);
    this.#options.histories?.ended(key.token);
    // It may have ended before it reached the worker that was held for it.
    this.#executor?.workers?.release(key.jobId);
    const lane = this.#provisional.has(key.token)
      ? slots.endedUncommitted(key.token) // (dispatch.PS1)
      : slots.ended(key.token);
    // The progress of a postponed job still matters.
    if (isPostponed(outcome)) this.#sendProgress(key.token);
    this.#progress.delete(key.token);
    this.#unacknowledged.add(key.token);
    writer.end(outcome, (final, log) => this.#sendOutcome(key, final, log));
    if (lane !== undefined) this.#options.capacityFreed(lane);
  }

  /** The outcome that the job gets (dispatch.X8). */
  #checked(outcome: AttemptOutcome, writer: AttemptWriter): AttemptOutcome {
    const why = this.#whyUpgradeFirst(outcome, writer);
    if (why) {
      const postponed = untilUpgrade(why, this.#options.clock.wallMs());
      this.log(writer.key, [postponed.error.message]);
      return postponed;
    }
    if (outcome.kind !== "interrupted" || outcome.waits === undefined) return outcome;
    return { ...outcome, storedSteps: writer.steps };
  }

  #whyUpgradeFirst(outcome: AttemptOutcome, writer: AttemptWriter): string | null | undefined {
    const { whyNoWaits, hasRevision } = this.#options;
    switch (outcome.kind) {
      case "interrupted":
        return outcome.waits && whyNoWaits?.();
      case "error": {
        // The child of a call may have been refused before its wait came here.
        const isRefusal = outcome.retryable && outcome.error.name === WAIT_REFUSED;
        return writer.whyUpgradeFirst ?? (isRefusal ? whyNoWaits?.() : null);
      }
      case "ok":
        // An older owner would complete the job.
        return outcome.continues && hasRevision?.() === false ? NO_CONTINUING : null;
      default:
        return null;
    }
  }

  /** Stops an attempt of any node's job that runs here: the job was cancelled, or has given the attempt up as lost. */
  abort(token: string, reason: AbortReason = "cancelled"): void {
    // For its handler, a lost attempt is like a drained one: the job goes on elsewhere.
    this.#abort(token, reason === "lost" ? "drain" : reason);
  }

  /** Asks every running attempt to stop, so that it can run elsewhere or later. */
  interrupt(): void {
    for (const token of this.#options.slots.tokens()) this.#abort(token, "drain");
  }

  #run({ order, lane, repeated }: AttemptDispatch): void {
    const { token, jobId } = order.key;
    this.#options.slots.began(jobId, { token, lane });
    const parts = {
      stepStream: stepStream(order.run),
      queue: order.submitter?.queue,
      options: this.#writerOptions,
    };
    this.#writers.set(token, new AttemptWriter(order.key, parts));
    if (this.#options.remote !== undefined) this.#checkLater();
    if (!repeated && order.waitSummary === undefined) {
      return this.#executor?.run({ ...order, steps: [], revision: this.#revision() });
    }
    this.#preparing.set(token, order.key);
    this.#options.histories?.began(jobId, token);
    void this.#runWithSteps(order, lane);
  }

  /** Checks the attempts that run now, if they still do after a while (dispatch.X7). */
  #checkLater(): void {
    if (this.#checkTimed || this.#writers.size === 0) return;
    this.#checkTimed = true;
    const tokens = this.#writers.keys();
    this.#options.clock.after(CHECK_EVERY_MS, () => {
      this.#checkTimed = false;
      for (const token of tokens) void this.#writers.get(token)?.check();
      this.#checkLater();
    });
  }

  /** It never began: the job may start at once, on any node with room. */
  #refused(key: AttemptKey): void {
    const error = { name: "AttemptInterrupted", message: "the node it was given to had no room" };
    this.#sendOutcome(key, { kind: "interrupted", error, begun: false });
  }

  async #runWithSteps(order: Omit<AttemptOrder, "steps">, lane: string): Promise<void> {
    const { clock, histories, omitsValues } = this.#options;
    const { key, name } = order;
    const attempt = { token: key.token, name, lane };
    const lines: NumberedLine[] = [];
    let historyChars = 0;
    try {
      await this.#reader.read(order, {
        isWanted: () => this.#preparing.has(key.token),
        add: (piece, chars) => {
          if (histories?.grown(attempt, chars) === false) return this.ended(key, NO_ROOM);
          historyChars = chars;
          try {
            for (const { n, line } of decodeLines(piece)) {
              lines.push({ n, line: omitsValues ? withoutValues(line) : line });
            }
          } catch (error) {
            this.#unreadable(key, error);
          }
        },
      });
    } catch {
      if (!this.#preparing.has(key.token)) return;
      clock.after(STORE_RETRY_MIN_MS, () => void this.#runWithSteps(order, lane));
      return;
    }
    if (!this.#preparing.delete(key.token)) return;
    histories?.loaded(attempt, historyChars);
    this.#resume({ ...order, historyChars }, lines);
  }

  #unreadable(key: AttemptKey, error: unknown): void {
    const report = { name: "StepJournalUnreadable", message: String(error) };
    this.ended(key, { kind: "error", error: report, retryable: false });
  }

  /** Runs an attempt whose earlier ones may have stored steps. */
  #resume(order: Omit<AttemptOrder, "steps">, lines: readonly NumberedLine[]): void {
    let history: History;
    try {
      history = readHistory(lines, order.waitSummary);
    } catch (error) {
      return this.#unreadable(order.key, error);
    }
    const steps = lines.length - (history.waits?.ended.length ?? 0);
    this.#writers.get(order.key.token)?.resumeAfter(steps, order.waitSummary?.begun);
    this.#executor?.run({ ...order, ...history, revision: this.#revision() });
  }

  #revision(): AttemptOrder["revision"] {
    return this.#options.hasRevision?.() === false ? undefined : REVISION;
  }

  #abort(token: string, reason: "cancelled" | "drain"): void {
    const key = this.#preparing.get(token);
    if (!key) return this.#executor?.abort(token, reason);
    this.#preparing.delete(token);
    if (reason === "cancelled") return this.ended(key, { kind: "cancelled" });
    const error = { name: "AttemptInterrupted", message: "the node stops; it had not begun" };
    this.ended(key, { kind: "interrupted", error, begun: false });
  }

  /**
   * When a commit is confirmed only after its actor was dropped, its effects are not performed: this makes up for them
   * (dispatch.X4).
   */
  confirm(key: AttemptKey): void {
    if (this.#options.slots.has(key.token) || this.#unacknowledged.has(key.token)) return;
    const error = { name: "AttemptInterrupted", message: "its start was lost before it began" };
    this.#sendOutcome(key, { kind: "interrupted", error, begun: false });
  }

  #sendOutcome(key: AttemptKey, outcome: AttemptOutcome, log?: readonly string[]): void {
    const submits = outcome.kind === "ok" && outcome.submissions !== undefined;
    const kind = submits ? "ended-submitting" : "ended";
    const message: JobMessage = { kind, token: key.token, outcome, ...(log && { log }) };
    const id = actorId(key.jobId);
    this.#options.signal(id, message, (settled) => {
      if (settled.kind === "busy" || settled.kind === "unknown") {
        this.#options.clock.after(STORE_RETRY_MIN_MS, () => this.#sendOutcome(key, outcome, log));
        return;
      }
      // A job that crashed on the message still has the attempt as running: it is sent again when the actor may be
      // activated.
      if (settled.kind === "crashed") {
        this.#options.clock.after(QUARANTINE_MS, () => this.#sendOutcome(key, outcome, log));
        return;
      }
      // Another node supervises the attempt now, and the worker won't send these lines again (dispatch.AW6).
      if (log && settled.kind === "handled" && settled.reply?.kind === "refused") {
        this.#options.system.append({ id, stream: LOG_STREAM, lines: log })
          .catch((error) => this.#writerOptions.logLost(key, error));
      }
      this.#unacknowledged.delete(key.token);
      this.#startSettled(key.token);
    });
  }

  /** The attempt's start was committed, alone or with its end, or never will be. */
  #startSettled(token: string): void {
    this.#provisional.delete(token);
    const lane = this.#options.slots.freed(token);
    if (lane !== undefined) this.#options.capacityFreed(lane);
  }

  #sendProgress(token: string): void {
    const latest = this.#progress.get(token);
    if (latest === undefined) return;
    this.#progress.delete(token);
    const { key, percent } = latest;
    const message: JobMessage = { kind: "progress", token, percent };
    this.#options.signal(actorId(key.jobId), message, () => {});
  }
}
