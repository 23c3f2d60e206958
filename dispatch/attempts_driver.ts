/**
 * Attempts: the attempts that this node supervises, from their committed start until their jobs have handled their end.
 *
 * Intuition: wherever an attempt runs, in a sandbox, inline or at a remote worker, and whichever node owns its job, it
 * has one entry here. That holds its slot, reads its history, and passes its reports to its job. All decisions about a
 * job are made by the reducer.
 *
 * Invariants: dispatch.Q1–dispatch.Q3 (slots), and
 *   dispatch.X1. An outcome is sent to its job until the job has handled it: an unreachable store or a full mailbox
 *     only delays it.
 *   dispatch.X2. A step or checkpoint resolves when it is durable, never before; after the attempt's end it is refused.
 *   dispatch.X4. A start whose commit was confirmed only after its actor was dropped is not lost: when a job says that
 *     an attempt runs here which was never ordered, it gets an end for it, and an order that comes later doesn't run.
 *     An at-most-once attempt whose end was acknowledged but not kept is reported as lost, not as never begun.
 *   dispatch.X5. An attempt that is aborted while its steps are being read is never passed to the executor.
 *   dispatch.X7. An attempt that is no longer its job's current one is aborted. The job's owner says so when it gives
 *     the attempt up; since that message may be lost, every attempt on a node of a cluster also asks, each
 *     `CHECK_EVERY_MS`.
 *   dispatch.X9. A cooldown that an attempt asks for begins at once, and so before its slot is free.
 * @module
 */
import { cancelInMs } from "../actors/job/deadlines/cancel_time.ts";
import { REPLAY_WARNING } from "../actors/job/attempt/error.ts";
import { reportIfBug } from "../runtime/caught_bug.ts";
import type { Clock, Timer } from "../runtime/clock.ts";
import type { ActorId, InstanceId } from "../runtime/ids.ts";
import { QUARANTINE_MS, STORE_RETRY_MIN_MS } from "../runtime/limits.ts";
import { ChurnMap } from "../runtime/memory/churn_map.ts";
import type { Mutable } from "../runtime/mutable.ts";
import type { JournalLine } from "../runtime/store/port.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import { isPostponed, type PauseScope } from "../actors/job/attempt/postponement.ts";
import { REVISION, type WaitAnswer, type WaitRequest } from "../actors/job/attempt/waits.ts";
import type {
  AttemptKey,
  AttemptNews,
  AttemptOrder,
  AttemptOutcome,
  AttemptReports,
  CheckpointMarks,
  KeptStep,
  OrderedStopReason,
} from "../actors/job/attempt/attempt.ts";
import { keyOfLane, queueOfLane } from "../actors/job/codec.ts";
import type { AbortReason, JobMessage, JobReply } from "../actors/job/messages.ts";
import { raisedBudget } from "../actors/job/retry_policy.ts";
import { type JobNews, LOG_STREAM } from "../actors/job/state.ts";
import { stepOf } from "../actors/job/stream/line.ts";
import { AttemptCooldowns } from "./attempt_cooldowns_driver.ts";
import { AttemptProgress } from "./attempt_progress_driver.ts";
import { AttemptSteps } from "./attempt_steps.ts";
import {
  AttemptWriter,
  type AttemptWriterOptions,
  type SignalJob,
} from "./attempt_writer_driver.ts";
import { type History, type NumberedLine, readHistory, restoresStatus } from "./history.ts";
import { NewsSender } from "./news_driver.ts";
import { pacedSignals } from "./paced_signals_driver.ts";
import { type StepFailures, withFailureOf, withFailures } from "./step_failures.ts";
import { StepNeighbours } from "./step_neighbours_driver.ts";
import type { HistoryGate } from "./history_gate_driver.ts";
import type { HistoryCache } from "./history_cache_driver.ts";
import { HistoryReader, type HistorySource } from "./history_reader_driver.ts";
import type { AttemptDispatch } from "./runner.ts";
import { cursorAfter } from "./wait_requests_driver.ts";
import type { Slots } from "./slots.ts";
import { encodeStep, stepStream, withoutValues } from "../actors/job/attempt/step_journal.ts";
import {
  HISTORY_VALUES_CHARS_MAX,
  largeChars,
  largeInputChars,
  VALUE_BYTES_MAX,
} from "../actors/job/value_limit.ts";

/** How often the attempts of a node in a cluster ask their jobs whether they are still current, ms. */
export const CHECK_EVERY_MS = 1_000;

/** How many attempts that are over are remembered, the latest ones. */
const PAST_MAX = 16_384;

/** The room for reading the large results of a fan-out: one for the handler, and one that has come too early. */
const OUTCOMES_ROOM_CHARS = 2 * VALUE_BYTES_MAX;

/** A journal up to this size goes with its attempt to the node of the worker, which needn't read it again, characters. */
const SHORT_JOURNAL_CHARS = 4 * 1024;

const END_NOT_KEPT: AttemptOutcome = {
  kind: "lost",
  error: {
    name: "AttemptLost",
    message: "the attempt has ended, but the store did not keep its end",
  },
};

const NO_ROOM: AttemptOutcome = {
  kind: "interrupted",
  error: { name: "AttemptInterrupted", message: "the node had no memory free for its steps" },
  begun: false,
  noWorker: true,
};

/** The attempt that has logged a replay warning. */
export interface WarningSource {
  readonly handler: string;
  readonly queue: string;
  readonly jobId: string;
  /** It runs at a worker, which has a log of its own. */
  readonly isRemote: boolean;
}

/** A postponed job's request to pause its own queue, or its key there. */
export interface CooldownRequest {
  readonly jobId: string;
  readonly queue: string;
  readonly key: string | null;
  readonly scope: PauseScope;
  readonly untilMs: number;
}

/** What the attempts need of their node. */
export interface AttemptsOptions {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "append" | "journal">;
  readonly signal: SignalJob;
  /** True: other nodes may give up attempts that run here (dispatch.X7). */
  readonly isInCluster?: boolean;
  readonly quotas: AttemptWriterOptions["quotas"];
  /** Returns why there is no cooldown, or resolves when it is stored or that takes long. */
  readonly coolDown: (request: CooldownRequest) => string | Promise<void>;
  /** As in an attempt's order. */
  readonly valueBytesMax: number;
  /** Bounds large payloads and results in memory. */
  readonly histories: HistoryGate;
  readonly historyCache: HistoryCache;
  readonly replayWarnings: { note(line: string, source: WarningSource): void };
  readonly log: (
    level: "warn" | "error",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

/** Where an attempt's handler is called: this node's executor, or a worker's lease. */
export interface Execution {
  /** They have a reservation for the attempt. */
  readonly slots: Slots;
  /** Bounds the histories in memory; absent: nothing does. */
  readonly histories?: HistoryGate | undefined;
  /**
   * Present: it runs at a remote worker, which gets the results of its steps elsewhere and outlives this node. Its job
   * takes only messages that are signed with this instance (worker.L1).
   */
  readonly supervisor?: InstanceId;
  /** One of its writes may have waited for this node to take the attempt over (dispatch.AW3). */
  readonly hasWaitedForTakeover?: boolean;
  run(order: AttemptOrder): void;
  abort(token: string, reason: OrderedStopReason): void;
  /** The attempt has ended, perhaps before `run`. */
  ended(key: AttemptKey): void;
  /** Its job has handled its end; no reply: there is no such job. */
  acknowledged?(reply: JobReply | undefined): void;
}

interface Attempt {
  readonly id: ActorId;
  readonly key: AttemptKey;
  readonly handler: string;
  readonly lane: string;
  readonly run: number | undefined;
  readonly queue: string | undefined;
  readonly execution: Execution;
  readonly isAtMostOnce: boolean;
  /** `reading`: its steps, so its execution doesn't have it yet (dispatch.X5). */
  state: "reading" | "running" | "ended";
  writer: AttemptWriter | undefined;
  news: JobNews | undefined;
  failures: StepFailures | undefined;
  neighbours: StepNeighbours | undefined;
  cooldowns: AttemptCooldowns | undefined;
  steps: AttemptSteps | undefined;
  /** Undefined: it is its job's first, so there are no cooldowns to reset. */
  readonly progress: AttemptProgress | undefined;
  /** Likewise, it has no history. */
  readonly history: HistorySource | undefined;
  /** Of the large values in its job's history. */
  largeChars: number;
  /** A worker runs it, and its job has a large input. */
  readonly isPaced: boolean;
  /** It has ended, and still has room in the memory budget. */
  holdsRoom: boolean;
  /** Stops it at its job's deadline, also while the job can't be reached. A worker has its own. */
  deadlineTimer: Timer | undefined;
}

/** The addressee of an attempt's messages. */
type Sender =
  & Pick<Attempt, "id" | "key">
  & Partial<Pick<Attempt, "news" | "holdsRoom" | "progress" | "steps">>
  & {
    readonly execution: Pick<Execution, "supervisor" | "acknowledged">;
  };

/** One per node. */
export class Attempts implements AttemptReports {
  readonly #options: AttemptsOptions;
  /** By token. */
  readonly #attempts = new ChurnMap<string, Attempt>();
  /** By token, for dispatch.X4: attempts that `confirm` gave back, and at-most-once ones that have ended. */
  readonly #past = new Map<string, "given-back" | "ended">();
  #unacknowledged = 0;
  readonly #news: NewsSender<Attempt>;
  #logTime = { atMs: NaN, text: "" };
  /** By the supervisor that signs their messages. */
  readonly #writerOptions = new Map<InstanceId | undefined, AttemptWriterOptions>();
  readonly reader: HistoryReader;
  readonly #pacedSignal: SignalJob;
  #checkTimed = false;

  constructor(options: AttemptsOptions) {
    this.#options = options;
    this.#news = new NewsSender(options.clock, ({ id, execution }, message, failed) => {
      this.signal(id, signed(message, execution.supervisor), ({ kind }) => {
        if (kind !== "handled" && kind !== "missing") failed();
      });
    });
    this.reader = new HistoryReader(options.system, options.historyCache);
    this.#pacedSignal = pacedSignals(options.signal);
  }

  /** Sends an attempt's message to its job. */
  readonly signal: SignalJob = (id, message, settle) => {
    const isPaced = "token" in message && this.#attempts.get(message.token)?.isPaced;
    (isPaced ? this.#pacedSignal : this.#options.signal)(id, message, settle);
  };

  /** Ended attempts whose jobs have not handled the end yet: a node that left now would lose them (dispatch.X1). */
  get unacknowledged(): number {
    return this.#unacknowledged;
  }

  /** The lane of the attempt `token`; undefined: it is not supervised here. */
  laneOf(token: string): string | undefined {
    return this.#attempts.get(token)?.lane;
  }

  /** True: an order for the attempt `token` must not run, because it came before or was given back. */
  knows(token: string): boolean {
    return this.#attempts.has(token) || this.#past.has(token);
  }

  /** Runs an attempt whose start is committed, in a slot that is reserved for it. */
  begin({ order, lane, repeated }: AttemptDispatch, execution: Execution): void {
    const { key, run } = order;
    const hasHistory = repeated || order.waitSummary !== undefined;
    const inputChars = largeInputChars(order);
    const attempt: Attempt = {
      id: key.jobId as ActorId,
      key,
      handler: order.name,
      lane,
      run,
      queue: order.submitter?.queue,
      execution,
      isAtMostOnce: order.exclusive,
      state: hasHistory ? "reading" : "running",
      writer: undefined,
      news: undefined,
      failures: undefined,
      neighbours: undefined,
      cooldowns: undefined,
      steps: order.setbacks && new AttemptSteps(order.setbacks),
      progress: hasHistory ? new AttemptProgress(order.checkpoint) : undefined,
      history: hasHistory ? { key, run, waitSummary: order.waitSummary } : undefined,
      largeChars: 0,
      isPaced: execution.supervisor !== undefined && (inputChars > 0 || !!order.hadLargeInput),
      holdsRoom: false,
      deadlineTimer: undefined,
    };
    execution.slots.began();
    this.#attempts.set(key.token, attempt);
    if (this.#options.isInCluster && execution.supervisor === undefined) this.#checkLater();
    if (hasHistory || inputChars > 0) {
      const isCounted = hasHistory && execution.histories !== undefined;
      this.#options.histories
        .began(key.jobId, { token: key.token, lane, inputChars, hasHistory: isCounted });
    }
    if (order.cancelAtMs !== undefined && execution.supervisor === undefined) {
      const isLate = this.#options.clock.wallMs() > order.cancelAtMs;
      if (isLate) return this.ended(key, { kind: "cancelled" });
      this.#abortAfter(attempt, order.cancelAtMs);
    }
    if (hasHistory) return void this.#runWithSteps(attempt, order);
    const { valueBytesMax } = this.#options;
    execution.run({ ...order, steps: [], revision: REVISION, valueBytesMax });
  }

  /** A worker has the attempt's input, which needs no more room here (dispatch.HG4). */
  inputReceived({ token }: AttemptKey): void {
    this.#options.histories.release(token);
  }

  progress({ token }: AttemptKey, percent: number): void {
    const attempt = this.#open(token);
    if (attempt !== undefined) this.#news.progress(attempt, percent);
  }

  news({ token }: AttemptKey, news: AttemptNews): void {
    const attempt = this.#open(token);
    if (attempt === undefined) return;
    if (news.begun) {
      (attempt.neighbours ??= new StepNeighbours()).heardOf(news.begun);
      attempt.steps ??= new AttemptSteps();
    }
    if (news.cooldowns) this.#cooldownsOf(attempt).ask(news.cooldowns); // (dispatch.X9)
    if (news.status !== undefined || news.begun) this.#news.news(attempt, news);
  }

  log({ token }: AttemptKey, lines: readonly string[]): void {
    const attempt = this.#open(token);
    if (attempt === undefined) return;
    const atMs = this.#options.clock.wallMs();
    if (atMs !== this.#logTime.atMs) this.#logTime = { atMs, text: new Date(atMs).toISOString() };
    const at = this.#logTime.text;
    const writer = this.#writerOf(attempt);
    if (!lines.some(isWarning)) return writer.log(lines.map((line) => `${at} ${line}`));
    for (const line of lines) {
      const once = isWarning(line);
      writer.log([`${at} ${line}`], { once });
      if (once) this.#noteWarning(attempt, line);
    }
  }

  #noteWarning({ id, handler, lane, execution }: Attempt, line: string): void {
    const isRemote = execution.supervisor !== undefined;
    const source = { handler, queue: queueOfLane(lane)!, jobId: id, isRemote };
    this.#options.replayWarnings.note(line, source);
  }

  async step(key: AttemptKey, ...step: KeptStep): Promise<number | void> {
    const [name, result, turn, effects, times] = step;
    const attempt = this.#opened(key);
    const largeSum = attempt.largeChars + largeChars(result);
    if (largeSum > HISTORY_VALUES_CHARS_MAX) throw new Error(whyTooMuch(largeSum));
    const last = effects?.emitted;
    const emitter = last === undefined
      ? undefined
      : { step: stepOf({ name, turn: turn ?? 1 }), last };
    attempt.largeChars = largeSum;
    const atMs = this.#options.clock.wallMs();
    attempt.failures = withFailureOf(step, attempt.failures);
    await (attempt.neighbours ??= new StepNeighbours()).store(
      step,
      (beside) =>
        this.#writerOf(attempt).step(
          encodeStep({ name, result, turn, effects, atMs, times, beside }),
          emitter,
        ),
    );
    attempt.progress?.stepStored(effects);
    return (attempt.steps ??= new AttemptSteps()).stored(step) || undefined;
  }

  async wait(key: AttemptKey, asked: WaitRequest): Promise<WaitAnswer> {
    const attempt = this.#opened(key);
    const request = asked.kind === "wait" ? withFailures(asked, attempt.failures) : asked;
    return await this.#writerOf(attempt).wait(request);
  }

  async checkpoint(key: AttemptKey, value: string, marks?: CheckpointMarks): Promise<void> {
    const attempt = this.#opened(key);
    await this.#writerOf(attempt).checkpoint(value, marks);
    attempt.progress?.checkpointStored(value);
  }

  ended(key: AttemptKey, reported: AttemptOutcome): void {
    const attempt = this.#open(key.token);
    if (attempt === undefined) return;
    const outcome = this.#completed(reported, attempt);
    const cooldown = this.#coolDown(attempt, outcome); // (dispatch.X9)
    const { execution, lane } = attempt;
    attempt.state = "ended";
    attempt.deadlineTimer?.cancel();
    if (attempt.isAtMostOnce) this.#remember(key, "ended");
    if (attempt.history && isLastUse(attempt.history, outcome)) this.reader.forget(attempt.history);
    this.#unacknowledged++;
    const resultChars = outcome.kind === "ok" ? largeChars(outcome.result) : 0;
    attempt.holdsRoom = this.#options.histories.ended({ token: key.token, lane }, resultChars);
    execution.ended(key);
    execution.slots.ended(lane);
    this.#news.ended(attempt, { isPostponed: isPostponed(outcome) });
    if (cooldown === undefined) this.#finish(attempt, outcome);
    else void cooldown.then(() => this.#finish(attempt, outcome));
  }

  #coolDown(attempt: Attempt, outcome: AttemptOutcome): Promise<void> | undefined {
    if (outcome.kind !== "interrupted") return undefined;
    const { pause: scope, postponedToMs: untilMs } = outcome;
    if (scope === undefined || untilMs === undefined) return undefined;
    return this.#cooldownsOf(attempt).end(scope, untilMs);
  }

  #cooldownsOf(attempt: Attempt): AttemptCooldowns {
    const { key, lane } = attempt;
    const job = { jobId: key.jobId, queue: queueOfLane(lane)!, key: keyOfLane(lane) };
    return attempt.cooldowns ??= new AttemptCooldowns({
      begin: (scope, untilMs) => this.#options.coolDown({ ...job, scope, untilMs }),
      log: (line) => this.log(key, [line]),
    });
  }

  #finish(attempt: Attempt, outcome: AttemptOutcome): void {
    const { writer } = attempt;
    if (attempt.execution.hasWaitedForTakeover) writer?.noteWaiting();
    if (writer === undefined) this.#sendOutcome(attempt, outcome);
    else writer.end(outcome, (final, log) => this.#sendOutcome(attempt, final, log));
  }

  /** Stops an attempt: its job was cancelled, or has given it up as lost. */
  abort(token: string, reason: AbortReason = "cancelled"): void {
    const attempt = this.#open(token);
    // For its handler, a lost attempt is like a drained one: the job goes on elsewhere.
    if (attempt !== undefined) this.#abort(attempt, reason === "lost" ? "drain" : reason);
  }

  /** Asks every attempt that runs on this node to stop, so that it can run elsewhere or later. */
  interrupt(): void {
    for (const attempt of this.#onThisNode()) this.#abort(attempt, "drain");
  }

  /** The ids of the jobs that run on this node. */
  jobsOnThisNode(): string[] {
    return this.#onThisNode().map(({ id }) => id);
  }

  /** The queues of the attempts that run on this node. */
  queuesOnThisNode(): string[] {
    return [...new Set(this.#onThisNode().map(({ lane }) => queueOfLane(lane) ?? ""))];
  }

  /** Aborts the attempts that other nodes have taken over or given up meanwhile (dispatch.X7). */
  checkAll(): void {
    const check = async (attempt: Attempt): Promise<void> => {
      if (attempt.state === "ended" || await this.#writerOf(attempt).check() !== "unknown") return;
      this.#options.clock.after(CHECK_EVERY_MS, () => void check(attempt));
    };
    for (const attempt of this.#attempts.values()) void check(attempt);
  }

  /**
   * When a commit is confirmed only after its actor was dropped, its effects are not performed: this makes up for them
   * (dispatch.X4). `supervisor`: as in {@link Execution}.
   */
  confirm(key: AttemptKey, supervisor?: InstanceId): void {
    if (this.#attempts.has(key.token)) return;
    if (this.#past.get(key.token) === "ended") {
      return this.#sendOutcome(strangerOf(key, supervisor), END_NOT_KEPT);
    }
    this.#remember(key, "given-back");
    this.giveBack(key, "its start was lost before it began", supervisor);
  }

  /** Tells the job of an attempt that is not supervised here that it never began: the job may start again at once. */
  giveBack(key: AttemptKey, why: string, supervisor?: InstanceId): void {
    const error = { name: "AttemptInterrupted", message: why };
    this.#sendOutcome(strangerOf(key, supervisor), { kind: "interrupted", error, begun: false });
  }

  #remember({ token }: AttemptKey, how: "given-back" | "ended"): void {
    this.#past.set(token, how);
    if (this.#past.size > PAST_MAX) this.#past.delete(this.#past.keys().next().value!);
  }

  #open(token: string): Attempt | undefined {
    const attempt = this.#attempts.get(token);
    return attempt?.state === "ended" ? undefined : attempt;
  }

  #onThisNode(): Attempt[] {
    return this.#attempts.values()
      .filter(({ state, execution }) => state !== "ended" && execution.supervisor === undefined);
  }

  #opened({ token }: AttemptKey): Attempt {
    const attempt = this.#open(token);
    if (attempt === undefined) throw new Error("the attempt is over"); // (dispatch.X2)
    return attempt;
  }

  #writerOf(attempt: Attempt): AttemptWriter {
    return attempt.writer ??= new AttemptWriter(attempt.key, {
      stepStream: stepStream(attempt.run),
      queue: attempt.queue,
      options: this.#writerOptionsOf(attempt.execution.supervisor),
    });
  }

  #writerOptionsOf(supervisor: InstanceId | undefined): AttemptWriterOptions {
    const known = this.#writerOptions.get(supervisor);
    if (known !== undefined) return known;
    const { clock, system, quotas } = this.#options;
    const options: AttemptWriterOptions = {
      clock,
      system,
      signal: (id, message, settle) => this.signal(id, signed(message, supervisor), settle),
      quotas,
      outdated: ({ token }) => this.abort(token, "lost"), // (dispatch.X7)
      logLost: (key, error) => this.#logLost(key, error),
    };
    this.#writerOptions.set(supervisor, options);
    return options;
  }

  #logLost({ jobId }: AttemptKey, error: unknown): void {
    this.#options.log("warn", "job log lines lost", { event: "job.log-lost", job: jobId, error });
  }

  /** The outcome that the job gets. */
  #completed(outcome: AttemptOutcome, attempt: Attempt): AttemptOutcome {
    if (outcome.kind !== "interrupted" || outcome.waits === undefined) return outcome;
    const waits = withFailures(outcome.waits, attempt.failures);
    return { ...outcome, waits, storedSteps: attempt.writer?.steps ?? 0 };
  }

  /** Checks the attempts that run now, if they still do after a while (dispatch.X7). */
  #checkLater(): void {
    if (this.#checkTimed) return;
    const tokens = this.#onThisNode().map(({ key }) => key.token);
    if (tokens.length === 0) return;
    this.#checkTimed = true;
    this.#options.clock.after(CHECK_EVERY_MS, () => {
      this.#checkTimed = false;
      for (const token of tokens) {
        const attempt = this.#open(token);
        if (attempt !== undefined) void this.#writerOf(attempt).check();
      }
      this.#checkLater();
    });
  }

  async #runWithSteps(attempt: Attempt, order: AttemptOrder): Promise<void> {
    const { key, lane, execution: { histories, supervisor } } = attempt;
    const reading = { token: key.token, name: order.name, lane };
    const isWanted = () => attempt.state === "reading";
    const lines: NumberedLine[] = [];
    let historyChars = 0;
    let journal: JournalLine[] | undefined = supervisor === undefined ? undefined : [];
    attempt.largeChars = 0;
    try {
      await this.reader.read(order, {
        isWanted,
        unreadable: (error) => this.#unreadable(key, error),
        add: (piece, chars) => {
          if (histories?.grown(reading, chars) === false) return this.ended(key, NO_ROOM);
          historyChars = chars;
          if (chars > SHORT_JOURNAL_CHARS) journal = undefined;
          for (const { n, text, line } of piece) {
            attempt.largeChars += largeChars(
              "wait" in line ? line.wait.result ?? "" : line.step[1],
            );
            journal?.push({ n, text });
            lines.push({ n, line: supervisor === undefined ? line : withoutValues(line) });
          }
          if (attempt.largeChars <= HISTORY_VALUES_CHARS_MAX) return;
          const error = { name: "HistoryTooLarge", message: whyTooMuch(attempt.largeChars) };
          this.ended(key, { kind: "error", error, retryable: false });
        },
      });
    } catch (error) {
      reportIfBug(error);
      const again = () => void this.#runWithSteps(attempt, order);
      if (isWanted()) this.#options.clock.after(STORE_RETRY_MIN_MS, again);
      return;
    }
    if (!isWanted()) return;
    const readsLarge = lines.some(({ line }) => "wait" in line && line.wait.hasLargeResult);
    const roomChars = historyChars + (readsLarge ? OUTCOMES_ROOM_CHARS : 0);
    if (readsLarge && histories?.grown(reading, roomChars) === false) {
      return this.ended(key, NO_ROOM);
    }
    attempt.state = "running";
    histories?.loaded(reading, roomChars);
    this.#resume(attempt, { ...order, historyChars, journal }, lines);
  }

  #unreadable(key: AttemptKey, error: unknown): void {
    const report = { name: "StepJournalUnreadable", message: String(error) };
    this.ended(key, { kind: "error", error: report, retryable: false });
  }

  /** Runs an attempt whose earlier ones may have stored steps. */
  #resume(attempt: Attempt, order: AttemptOrder, lines: readonly NumberedLine[]): void {
    let history: History;
    try {
      history = readHistory(lines, order.waitSummary);
      if (restoresStatus(order, history)) history = { ...history, restoresStatus: true };
    } catch (error) {
      return this.#unreadable(order.key, error);
    }
    const steps = lines.length - (history.waits?.ended.length ?? 0);
    this.#writerOf(attempt).resumeAfter(steps, order.waitSummary?.begun, cursorAfter(lines));
    for (const step of history.steps) attempt.failures = withFailureOf(step, attempt.failures);
    const { valueBytesMax } = this.#options;
    if (history.steps.length > 0) attempt.steps ??= new AttemptSteps();
    const budget = raisedBudget(order, attempt.steps?.resume(history.steps) ?? 0);
    attempt.execution.run({ ...order, ...history, ...budget, revision: REVISION, valueBytesMax });
  }

  /** A timer can fire early: it has a longest delay, and the clock may be set back. */
  #abortAfter(attempt: Attempt, cancelAtMs: number): void {
    const { clock } = this.#options;
    const leftMs = cancelInMs(cancelAtMs, clock.wallMs());
    if (leftMs <= 0) return this.#abort(attempt, "deadline");
    attempt.deadlineTimer = clock.after(leftMs, () => this.#abortAfter(attempt, cancelAtMs));
  }

  #abort({ key, state, execution }: Attempt, reason: OrderedStopReason): void {
    if (state === "running") return execution.abort(key.token, reason);
    if (reason !== "drain") return this.ended(key, { kind: "cancelled" });
    const error = { name: "AttemptInterrupted", message: "the node stops; it had not begun" };
    this.ended(key, { kind: "interrupted", error, begun: false });
  }

  #sendOutcome(sender: Sender, outcome: AttemptOutcome, log?: readonly string[]): void {
    const { clock, system } = this.#options;
    const { id, key, execution } = sender;
    const submits = outcome.kind === "ok" && outcome.submissions !== undefined;
    const message: Mutable<Extract<JobMessage, { outcome: AttemptOutcome }>> = {
      kind: submits ? "ended-submitting" : "ended",
      token: key.token,
      outcome,
    };
    if (log !== undefined) message.log = log;
    if (sender.news !== undefined) message.news = sender.news;
    if (sender.progress?.isMade) message.hasProgressed = true;
    if (sender.steps !== undefined) {
      const unfinished = sender.steps.unfinished(outcome, sender.news?.begun);
      const reactedTo = sender.steps.reactedTo(outcome, sender.news?.begun);
      const { succeeded } = sender.steps;
      if (reactedTo.length > 0) message.reactedTo = reactedTo;
      if (unfinished.length > 0) message.unfinishedSteps = unfinished;
      if (succeeded.length > 0) message.succeededSteps = succeeded;
    }
    if (execution.supervisor !== undefined) message.supervisor = execution.supervisor;
    this.signal(id, message, (settled) => {
      if (settled.kind !== "handled" && settled.kind !== "missing") {
        // A job that crashed on the message still has the attempt as running, and can't be activated for a while.
        const pauseMs = settled.kind === "crashed" ? QUARANTINE_MS : STORE_RETRY_MIN_MS;
        return void clock.after(pauseMs, () => this.#sendOutcome(sender, outcome, log));
      }
      const reply = settled.kind === "handled" ? settled.reply : undefined;
      // Another node supervises the attempt now, and the worker won't send these lines again (dispatch.AW6).
      if (log && reply?.kind === "refused") {
        system.append({ id, stream: LOG_STREAM, lines: log })
          .catch((error) => this.#logLost(key, error));
      }
      if (!("state" in sender)) return;
      this.#attempts.delete(key.token);
      this.#unacknowledged--;
      if (sender.holdsRoom) this.#options.histories.release(key.token);
      execution.acknowledged?.(reply);
    });
  }
}

function whyTooMuch(chars: number): string {
  return `the results above 256 KiB of a job's steps and calls can have ${HISTORY_VALUES_CHARS_MAX} ` +
    `characters together, but have ${chars}. Store them elsewhere, or use ctx.continueAsNew`;
}

function isLastUse({ waitSummary }: HistorySource, { kind }: AttemptOutcome): boolean {
  return kind === "ok" || kind === "cancelled" || waitSummary?.historyId === undefined;
}

function isWarning(line: string): boolean {
  return line.startsWith(REPLAY_WARNING);
}

/** The addressee for an attempt that is not supervised here. */
function strangerOf(key: AttemptKey, supervisor: InstanceId | undefined): Sender {
  return { id: key.jobId as ActorId, key, execution: supervisor ? { supervisor } : {} };
}

function signed(message: JobMessage, supervisor: InstanceId | undefined): JobMessage {
  return supervisor === undefined ? message : { supervisor, ...message };
}
