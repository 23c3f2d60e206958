/**
 * Worker: runs the jobs of one queue, whatever their names, as the `fallback` of an Orrery worker.
 * @module
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { Unchecked } from "../client/handler_types.ts";
import { createWorker, type HandlerContext, type Worker as OrreryWorker } from "../worker.ts";
import { failureByChildren, KEY } from "./children.ts";
import { rateLimit } from "./cooldown.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import { RateLimitError, UnrecoverableError } from "./errors.ts";
import { failureOf } from "./failure.ts";
import { Fetcher } from "./fetcher.ts";
import { holdsParent } from "./flow_submission.ts";
import { type Job, jobAfter, jobOf, noteFailure, setRun } from "./job.ts";
import { keepOf } from "./job_fields.ts";
import { libraryWith, ownLimiters, type Rate } from "./limited_workers.ts";
import { isLimiterGone, rateFor, setRate } from "./limiter.ts";
import { mayHaveOpenChildren, whyNoCompletion } from "./open_children.ts";
import type { FinishedStatus, JobProgress, WorkerOptions } from "./options.ts";
import { QueueBase } from "./queue_base.ts";
import { announceRetry, withdrawn } from "./retries.ts";
import { asJson, notesIn, openRuns, Run } from "./run.ts";
import { Sandboxes } from "./sandboxes.ts";
import { isStall, whyNoStart } from "./stalls.ts";
import { recordEnd, traced } from "./telemetry.ts";
import { retentionBy, Trimmer } from "./trimmer.ts";
import { checkedConcurrency, checkedOptions, settingsOf, slotsOf } from "./worker_options.ts";

/** BullMQ waits for running jobs without a limit; a timer can't be longer than this. */
const UNLIMITED = { timeout: "24d" };
/** Up to this fence, a job has never started before (job.J23). */
const FIRST_FENCE_MAX = 2;
const DRAINED_AFTER_MS = 250;
const RETRY_START_MS = 5_000;
const CHECK_DATABASE_MS = 60_000;
const COMPARED_CHARS = 1_000;
const RATE_LIMITED = new RateLimitError().message;

export type Processor<Data = Unchecked, Result = Unchecked, Name extends string = string> = (
  job: Job<Data, Result, Name>,
  token?: string,
  signal?: AbortSignal,
) => Promise<Result> | Result;

export type SandboxedJobProcessor<Data = Unchecked, Result = Unchecked> = Processor<Data, Result>;

export interface WorkerListener<
  Data = Unchecked,
  Result = Unchecked,
  Name extends string = string,
> {
  active: (job: Job<Data, Result, Name>, prev: string) => void;
  closed: () => void;
  closing: (message: string) => void;
  completed: (job: Job<Data, Result, Name>, result: Result, prev: string) => void;
  drained: () => void;
  error: (error: Error) => void;
  /** After every failed attempt. */
  failed: (job: Job<Data, Result, Name> | undefined, error: Error, prev: string) => void;
  paused: () => void;
  progress: (job: Job<Data, Result, Name>, progress: JobProgress) => void;
  ready: () => void;
  resumed: () => void;
  stalled: (jobId: string, prev: string) => void;
  lockRenewalFailed: (jobIds: string[]) => void;
  locksRenewed: (renewed: { count: number; jobIds: string[] }) => void;
  "ioredis:close": () => void;
}

/** A call of the processor, and how it ended. */
interface Call {
  readonly job: Job;
  readonly run: Run;
  isDroppedByNode?: true;
  readonly cancellation: AbortController | undefined;
  result?: unknown;
  failure?: { readonly error: Error; readonly thrown: unknown };
}

/** A `ctx` carries its call. In a `WeakMap`, both would outlast the young generation. */
const CALL = Symbol("call");
type Context = HandlerContext & { [CALL]?: Call };

export class Worker<Data = Unchecked, Result = Unchecked, Name extends string = string>
  extends QueueBase<WorkerListener<Data, Result, Name>, WorkerOptions> {
  readonly id: string = randomUUID();
  readonly #processor: Processor | undefined;
  readonly #sandboxes: Sandboxes | undefined;
  readonly #worker: OrreryWorker;
  readonly #fetcher: Fetcher;
  readonly #rate: Rate | null;
  readonly #trimmers: Readonly<Record<FinishedStatus, Trimmer>>;
  readonly #running = new Set<Context>();
  /** What the worker has logged in this turn. BullMQ logs no failures, so their events take them back. */
  readonly #logged: string[] = [];
  /** From `run()` until it is closed or paused, or has failed to start. */
  #life: { readonly ready: Promise<void>; readonly end: () => void } | undefined;
  #concurrency: number;
  /** Its jobs go to `getNextJob`. */
  #isFetching = false;
  #isPaused = false;
  /** It was paused without waiting for its jobs. */
  #endsWhenIdle = false;
  /** It was closed by force, so what becomes of its jobs is no error. */
  #isAbandoned = false;
  #wasReady = false;
  #drainTimer: ReturnType<typeof setTimeout> | undefined;

  static RateLimitError(): Error {
    return new RateLimitError();
  }

  constructor(
    name: string,
    processor?: string | URL | null | Processor<Data, Result, Name>,
    opts: WorkerOptions = {},
  ) {
    super(name, checkedOptions(opts));
    if (processor && typeof processor !== "function") {
      this.#sandboxes = new Sandboxes(processor, this.opts);
    }
    this.#concurrency = this.opts.concurrency!;
    this.#rate = rateFor(this.opts.limiter);
    this.#processor = this.#sandboxes?.process.bind(this.#sandboxes) ??
      (processor || undefined) as Processor | undefined;
    const fail = (error: unknown) => this.emit("error", error);
    const log = (message: string) => {
      if (this.#isAbandoned) return;
      this.#logged.push(message);
      queueMicrotask(() => this.#logged.splice(0).forEach((text) => fail(new Error(text))));
    };
    this.#trimmers = {
      completed: new Trimmer(this.link, "completed", fail),
      failed: new Trimmer(this.link, "failed", fail),
    };
    this.#worker = createWorker({
      ...this.link.address,
      ...settingsOf(name, this.opts),
      library: libraryWith(this.#rate),
      onReconnect: () => this.#confirmLimiter(),
      onRefused: fail,
      queues: [this.link.queue],
      handlers: [],
      fallback: (ctx, payload) => this.#process(ctx, payload),
      bigint: false,
      logger: { warn: log, error: log },
    })
      .on("released", ({ ctx }) => this.#left(ctx))
      .on("completed", ({ ctx }) => this.#ended(ctx, "completed"))
      .on("retry", ({ ctx, error }) => this.#ended(ctx, "retrying", error))
      .on("failed", ({ ctx, error }) => this.#ended(ctx, "failed", error));
    if (this.#rate !== null) ownLimiters.set(this.link, this.#rate);
    this.#fetcher = new Fetcher(this.#worker, this);
    this.on("newListener", (event: string) => {
      if (event === "completed" || event === "failed") warnOnce("event-order");
      if (event === "drained") warnOnce("drained");
      if (/^lock/.test(event)) warnOnce("silent-events");
    });
    if (processor && this.opts.autorun) this.run().catch(fail);
    // Programs wait for this event before they call `run`.
    else setTimeout(() => this.#life ?? this.#announceReady());
  }

  get concurrency(): number {
    return this.#concurrency;
  }

  set concurrency(concurrency: number) {
    this.#concurrency = checkedConcurrency(concurrency);
    if (!this.#isFetching) this.#worker.setConcurrency(slotsOf(this.#concurrency));
  }

  /** Resolves when the worker is closed or paused. Rejects if the node refuses it. */
  async run(): Promise<void> {
    if (this.#processor === undefined) throw new Error("No process function is defined.");
    if (this.#life !== undefined) throw new Error("Worker is already running.");
    if (this.closing !== undefined || this.#isPaused) return;
    if (this.#isFetching) throw new NotSupportedError("outside", "`run` after `getNextJob`");
    let end!: () => void;
    const ended = new Promise<void>((resolve) => end = resolve);
    const ready = this.#start(ended);
    const life = this.#life = { ready, end };
    try {
      await ready;
      await ended;
    } finally {
      if (this.#life === life) this.#life = undefined;
    }
  }

  protected override async untilNodeAnswers(): Promise<void> {
    await (this.#life?.ready ?? super.untilNodeAnswers());
  }

  isRunning(): boolean {
    return this.#life !== undefined;
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  async pause(doNotWaitActive?: boolean): Promise<void> {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#worker.pause();
    if (doNotWaitActive) this.#endLifeWhenIdle();
    else if (!this.#isFetching) {
      // Only `stop` tells when the ends of the running jobs are stored.
      await this.#worker.stop(UNLIMITED);
      if (this.#isPaused) this.#endLife();
    }
    this.emit("paused");
  }

  resume(): void {
    if (!this.#isPaused && this.#life !== undefined || this.closing !== undefined) return;
    this.#isPaused = this.#endsWhenIdle = false;
    if (this.#isFetching) return void this.emit("resumed");
    this.#worker.resume();
    const started =
      this.#life?.ready.then(() => this.#isWanted ? this.#worker.start() : undefined) ??
        (this.#processor && this.run());
    started?.catch((error) => this.emit("error", error));
    this.emit("resumed");
  }

  /** Waits for the running jobs, unless it is forced. */
  override close(force: boolean = false): Promise<void> {
    return this.closing ??= this.#close(force);
  }

  /** Aborts the signal of the job's processor, if that takes one; tells whether it does. */
  cancelJob(jobId: string, reason?: string): boolean {
    const calls = Array.from(this.#running, (ctx) => ctx[CALL]);
    const cancellation = calls.find((call) => call?.job.id === jobId)?.cancellation;
    cancellation?.abort(reason);
    return cancellation !== undefined;
  }

  cancelAllJobs(reason?: string): void {
    for (const ctx of this.#running) ctx[CALL]?.cancellation?.abort(reason);
  }

  /** No job of the queue starts for this time. */
  rateLimit(ms: number): Promise<void> {
    return rateLimit(this.link, ms);
  }

  startStalledCheckTimer(): Promise<void> {
    this.#fetcher.endsLocks = true;
    return Promise.resolve();
  }

  /** The job is this worker's until the program moves it, as with `moveToCompleted`. */
  async getNextJob(
    token: string,
    { block = true }: { block?: boolean } = {},
  ): Promise<Job<Data, Result, Name> | undefined> {
    if (this.#life !== undefined) {
      throw new NotSupportedError("outside", "`getNextJob` of a worker that runs a processor");
    }
    if (!this.#isFetching && this.#rate !== null) await setRate(this.link, "worker", this.#rate);
    this.#isFetching = true;
    // Programs call it in a loop, which must let timers run.
    if (!this.#isWanted) return await sleep(DRAINED_AFTER_MS, undefined);
    return await this.#fetcher.next(token, block) as Job<Data, Result, Name> | undefined;
  }

  get #isWanted(): boolean {
    return this.closing === undefined && !this.#isPaused;
  }

  async #start(ended: Promise<void>): Promise<void> {
    // No job may start without its limit, and a node that is down must not end the worker.
    const { link } = this;
    while ((this.#rate !== null || link.database.isInDoubt) && this.closing === undefined) {
      try {
        await link.checkDatabase();
        if (this.#rate !== null) await setRate(link, "worker", this.#rate);
        break;
      } catch (error) {
        if (!isPassing(error)) throw error;
        this.emit("error", error);
        let timer;
        await Promise.race([ended, new Promise((go) => timer = setTimeout(go, RETRY_START_MS))]);
        clearTimeout(timer);
      }
    }
    if (!this.#isWanted) return;
    await this.#worker.start();
    this.#announceReady();
    this.#watchDrain();
    if (link.database.isInDoubt) this.#watchDatabase(ended);
    await this.#confirmLimiter();
  }

  /** A producer of 0.10.0 may add jobs to the queue with the plain name later. */
  #watchDatabase(ended: Promise<void>): void {
    const report = (error: unknown) => isPassing(error) || this.emit("error", error);
    const timer = setInterval(
      () => this.link.checkDatabaseAgain().catch(report),
      CHECK_DATABASE_MS,
    );
    void ended.then(() => clearInterval(timer));
  }

  /** Other processes can see the limiter only while the worker is connected, so they may have removed it. */
  async #confirmLimiter(): Promise<void> {
    try {
      if (this.#rate === null || !this.#isWanted) return;
      if (!await isLimiterGone(this.link, this.#rate)) return;
      if (this.#isWanted) await setRate(this.link, "worker", this.#rate);
    } catch (error) {
      if (this.#isWanted) this.emit("error", error);
    }
  }

  #announceReady(): void {
    if (this.#wasReady || this.closing !== undefined) return;
    this.#wasReady = true;
    this.emit("ready");
  }

  async #close(force: boolean): Promise<void> {
    this.#isAbandoned = force;
    ownLimiters.delete(this.link);
    this.#fetcher.close();
    const stopped = this.#worker.stop(force ? { timeout: 0 } : UNLIMITED);
    // Listeners may call `close` again, which must find `closing` set.
    await undefined;
    this.emit("closing", "closing queue");
    if (force && this.#running.size > 0) warnOnce("force");
    else await stopped;
    await this.#sandboxes?.close();
    clearTimeout(this.#drainTimer);
    const trimming = Object.values(this.#trimmers).map((trimmer) => trimmer.flush());
    await this.link.patience.close(Promise.all(trimming));
    this.#endLife();
    this.emit("closed");
  }

  /** As in BullMQ, an idle worker notices its pause only after a moment. */
  #endLifeWhenIdle(): void {
    this.#endsWhenIdle = true;
    if (this.#running.size > 0) return;
    clearTimeout(this.#drainTimer);
    this.#drainTimer = setTimeout(() => this.#endsWhenIdle && this.#endLife(), DRAINED_AFTER_MS);
  }

  #endLife(): void {
    this.#life?.end();
    this.#life = undefined;
  }

  async #process(ctx: Context, payload: unknown): Promise<unknown> {
    this.#running.add(ctx);
    clearTimeout(this.#drainTimer);
    try {
      if (ctx.fence <= FIRST_FENCE_MAX) {
        return await this.#call(new Run(ctx), this.#jobOf(ctx, payload));
      }
      const { job, run, attempts, refusal } = await this.#readAgain(ctx, payload);
      if (withdrawn.has(ctx.jobId)) ctx.postpone(RETRY_START_MS);
      if (attempts.slice(-1).some(isStall)) this.emit("stalled", job.id, "active");
      return await this.#call(run, job, refusal ?? whyNoStart(job, { attempts, opts: this.opts }));
    } finally {
      this.#left(ctx);
    }
  }

  /** With a `refusal`, the job fails for that reason without its processor. */
  async #call(run: Run, job: Job, refusal?: string): Promise<unknown> {
    const ctx: Context = run.ctx;
    if (job.repeatJobKey !== undefined) job.opts.prevMillis = ctx.scheduledFor.getTime();
    openRuns.set(ctx.jobId, run);
    const cancellation = (this.#processor?.length ?? 0) > 2 ? cancellationOf(ctx) : undefined;
    const call: Call = ctx[CALL] = { job, run, cancellation };
    setRun(job, run);
    run.job = job;
    job.processedOn = Date.now();
    if (this.opts.name) job.processedBy = this.opts.name;
    job.token = `${this.id}:${ctx.fence}`;
    this.emit("active", job, "waiting");
    if (refusal !== undefined) run.outcome = { thrown: new UnrecoverableError(refusal) };
    else {
      try {
        const result =
          await (this.#isFetching ? this.#fetcher.process(job, run) : this.#callProcessor(call));
        run.outcome ??= { result };
      } catch (thrown) {
        run.outcome ??= { thrown };
      }
    }
    if (run.mayHaveOpenChildren) await this.#checkChildren(call);
    const retention = retentionBy(this.opts, job);
    // If the node refuses this, the trimmer deletes the job.
    if (retention) {
      await this.link.client.job(ctx.jobId).amend({ retention })
        .then(() => call.isDroppedByNode = true, () => {});
    }
    return await this.#conclude(call);
  }

  /** If they can't be read, the result stands: a failure would repeat work that is done. */
  async #checkChildren({ job, run }: Call): Promise<void> {
    if ("thrown" in run.outcome! || run.movedToMs !== undefined || this.#isFetching) return;
    const { result } = run.outcome!;
    const thrown = await whyNoCompletion(this.link, run.ctx.jobId)
      .catch((error) => void this.emit("error", error));
    if (thrown === undefined) return;
    job.returnvalue = result;
    run.outcome = { thrown };
    this.emit("error", thrown);
  }

  #callProcessor({ job, cancellation }: Call): Promise<unknown> {
    return traced(this, () => ({
      operation: "process",
      jobName: job.name,
      attributes: { "bullmq.job.id": job.id, "bullmq.worker.id": this.id },
      metadata: job.opts.telemetry?.metadata,
    }), () => this.#processor!(job, job.token, cancellation?.signal));
  }

  /** Returns or throws what makes the node do as BullMQ would. */
  async #conclude(call: Call): Promise<unknown> {
    const { job, run } = call;
    try {
      if ("thrown" in run.outcome!) throw run.outcome.thrown;
      const result = call.result = run.outcome!.result;
      // What `ctx.continueAsNew` returns is frozen, and a copy won't do.
      const isOurs = run.usesContext && result instanceof Object && Object.isFrozen(result);
      if (run.movedToMs === undefined) return isOurs ? result : asJson(result);
    } catch (thrown) {
      const error = errorOf(thrown);
      call.failure = { error, thrown };
      if (error.message === RATE_LIMITED && !this.#isFetching) return this.#holdBack(run);
      if (run.movedToMs === undefined) {
        job.failedReason = error.message;
        throw await failureOf(error, { job, run, strategy: this.opts.settings?.backoffStrategy });
      }
    }
    return run.ctx.postpone(new Date(run.movedToMs!));
  }

  #jobOf(ctx: HandlerContext, payload: unknown, checkpoint: unknown = null): Job {
    const { jobId: id, name, metadata, tags, createdAt, maxAttempts } = ctx;
    const facts = { id, name, payload, checkpoint, metadata, tags, createdAt, maxAttempts };
    const job = jobAfter(this as QueueBase, facts, ctx.attempt - 1);
    job.attemptsStarted++;
    return job;
  }

  /**
   * `ctx` lacks the progress and the errors of earlier runs, and once its checkpoint is read, every step needs a key.
   * So it is used only if the job can't be read.
   */
  async #readAgain(ctx: HandlerContext, payload: unknown) {
    let refusal: string | undefined;
    const stored = await this.link.read(ctx.jobId).then(async (stored) => {
      refusal = stored && await failureByChildren(this.link, stored);
      return stored;
    }).catch((error) => {
      this.emit("error", error);
      // It may have stalled, or a child may have failed it, and then it must not run.
      if ((this.opts.maxStalledCount === 0 || KEY in ctx.metadata) && isPassing(error)) {
        ctx.postpone(RETRY_START_MS);
      }
    });
    if (stored?.state !== "running") {
      const run = new Run(ctx, notesIn(ctx.lastCheckpoint)?.reset);
      return { job: this.#jobOf(ctx, payload, ctx.lastCheckpoint), run, attempts: [] };
    }
    const run = new Run(ctx, notesIn(stored.checkpoint)?.reset);
    run.mayHaveOpenChildren = mayHaveOpenChildren(stored);
    return { job: jobOf(this as QueueBase, stored), run, attempts: stored.attempts ?? [], refusal };
  }

  /** Puts the job back, with the pause that `rateLimit` couldn't store. */
  #holdBack(run: Run): never {
    const untilMs = this.link.limitedUntilMs;
    if (untilMs <= Date.now()) return run.ctx.postpone(new Date(run.movedToMs ?? Date.now()));
    return run.ctx.postpone(new Date(untilMs), { pause: "queue" });
  }

  #left(ctx: Context): void {
    const call = ctx[CALL];
    if (call !== undefined) {
      call.run.isOver = true;
      this.#sandboxes?.abandon(call.job, ctx.signal.reason);
    }
    if (openRuns.get(ctx.jobId) === call?.run) openRuns.delete(ctx.jobId);
    if (!this.#running.delete(ctx)) return;
    if (this.#endsWhenIdle && this.#running.size === 0) this.#endLife();
    this.#watchDrain();
  }

  #watchDrain(): void {
    if (this.#running.size > 0 || this.listenerCount("drained") === 0 || !this.#isWanted) return;
    clearTimeout(this.#drainTimer);
    this.#drainTimer = setTimeout(() => this.emit("drained"), DRAINED_AFTER_MS);
  }

  /** The node has stored the end of the attempt. */
  #ended(ctx: Context, state: FinishedStatus | "retrying", reported?: Error): void {
    const call = ctx[CALL];
    if (call === undefined) return;
    const { job, run, result, failure } = call;
    run.onStored?.();
    job.attemptsMade++;
    recordEnd(this, job, state !== "retrying" ? state : job.delay > 0 ? "delayed" : "retried");
    if (state !== "retrying") {
      job.finishedOn = Date.now();
      const option = state === "completed" ? "removeOnComplete" : "removeOnFail";
      const own = job.opts[option];
      // The node applies a job's own count of 0, and its age unless a parent waits for it.
      const isAwaited = state === "failed" && holdsParent(job);
      const age = isAwaited ? keepOf(own).age : undefined;
      const keep = own == null
        ? keepOf(this.opts[option])
        : { count: keepOf(own).count || undefined, age };
      if (keep.count === 0) {
        if (isAwaited || !call.isDroppedByNode) {
          this.#trimmers[state].drop(ctx.jobId, { isAwaited });
        }
      } else if ((keep.count ?? keep.age) !== undefined) {
        this.#trimmers[state].ended(job.processedOn!, keep);
      }
    }
    if (reported === undefined) {
      job.returnvalue = result;
      return void this.emit("completed", job, result, "active");
    }
    this.#logged.pop();
    // The node or a timeout may have failed the attempt for another reason than the processor's.
    // A long message comes back cut.
    const isOwn =
      failure?.error.message.slice(0, COMPARED_CHARS) === reported.message.slice(0, COMPARED_CHARS);
    const { error, thrown } = isOwn ? failure : { error: reported, thrown: reported };
    noteFailure(job, error);
    const emit = () => void this.emit("failed", job, thrown ?? error, "active");
    if (state !== "retrying") return emit();
    announceRetry({ queue: this.link.queue, id: job.id, storedId: ctx.jobId }, emit);
  }
}

/** The same request may succeed later. */
function isPassing(error: unknown): boolean {
  if (error instanceof NotSupportedError) return false;
  const { status = 503 } = error as { status?: number };
  return status >= 500 || status === 429;
}

function errorOf(thrown: unknown): Error {
  if (typeof (thrown as Error | undefined)?.message === "string") return thrown as Error;
  return new Error(typeof thrown === "object" ? inspect(thrown) : String(thrown));
}

function cancellationOf({ signal }: HandlerContext): AbortController {
  const cancellation = new AbortController();
  if (signal.aborted) cancellation.abort(signal.reason);
  else signal.addEventListener("abort", () => cancellation.abort(signal.reason));
  return cancellation;
}
