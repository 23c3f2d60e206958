/**
 * Job: a job as BullMQ's programs see it. Its fields are a snapshot, and its methods ask the node.
 * @module
 */
import { type Job as StoredJob, RefusedError } from "../client.ts";
import type { Unchecked } from "../client/handler_types.ts";
import type { HandlerContext } from "../worker.ts";
import { reachOfJob, reachOfPromoting } from "./call_order.ts";
import * as family from "./children.ts";
import { missingJobError, missingLockError, withCode } from "./coded_errors.ts";
import { ErrorCode } from "./constants.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import type {
  Dependencies,
  DependenciesOpts,
  DependencyKind,
  MoveToWaitingChildrenOpts,
} from "./flow_options.ts";
import { newId, submitTrees } from "./flow_submission.ts";
import { assertValues } from "./hidden_values.ts";
import {
  backoffOf,
  checkPriority,
  type Origin,
  originOf,
  priorityFieldsOf,
  priorityIn,
} from "./job_fields.ts";
import { clearingLineOf, readLog } from "./job_log.ts";
import type { Outcome } from "./link.ts";
import { fireMsOf, generatedIdsOf, shownIdOf, storedIdOf } from "./names.ts";
import { nextRun, promote, untilStored } from "./next_runs.ts";
import { currentChildren, currentJob, failedChildError, whyNoCompletion } from "./open_children.ts";
import type {
  FinishedStatus,
  JobJson,
  JobProgress,
  JobsOptions,
  JobState,
  ParentKeys,
  RetryOptions,
} from "./options.ts";
import type { QueueBase } from "./queue_base.ts";
import { asJson, notesIn, type Run } from "./run.ts";
import { removeJob } from "./retries.ts";
import { isStall } from "./stalls.ts";
import { payloadOf, submit, submitAll } from "./submission.ts";
import { unless } from "./unless.ts";

/** Gives a job the run of its processor, without a public method. */
export let setRun: (job: Job, run: Run) => void;

export class Job<Data = Unchecked, Result = Unchecked, Name extends string = string> {
  opts: JobsOptions;
  progress: JobProgress = 0;
  returnvalue: Result = null as Result;
  stacktrace: string[] = [];
  delay: number;
  priority: number;
  timestamp: number;
  attemptsStarted: number = 0;
  attemptsMade: number = 0;
  stalledCounter: number = 0;
  readonly queueQualifiedName: string;
  declare id?: string;
  declare failedReason: string;
  declare processedOn?: number;
  declare finishedOn?: number;
  declare repeatJobKey?: string;
  declare deduplicationId?: string;
  declare processedBy?: string;
  declare token?: string;
  declare parent?: ParentKeys;
  declare parentKey?: string;
  readonly #queue: QueueBase;
  /** Set if a processor has got it. */
  #run: Run | undefined;

  constructor(
    queue: QueueBase,
    public name: Name,
    public data: Data,
    { repeatJobKey, ...opts }: JobsOptions = {},
    id?: string,
  ) {
    this.#queue = queue;
    this.opts = { attempts: 0, ...opts };
    if (opts.backoff !== undefined) this.opts.backoff = backoffOf(opts.backoff);
    this.delay = opts.delay ?? 0;
    this.priority = opts.priority || 0;
    this.timestamp = opts.timestamp || Date.now();
    this.queueQualifiedName = queue.qualifiedName;
    const deduplicationId = (opts.deduplication ?? opts.debounce)?.id;
    if (id !== undefined) this.id = id;
    if (repeatJobKey !== undefined) this.repeatJobKey = repeatJobKey;
    if (deduplicationId !== undefined) this.deduplicationId = deduplicationId;
    if (!opts.parent) return;
    this.parent = family.parentKeysOf({ ...opts, parent: opts.parent });
    this.parentKey = family.keyOf(opts.parent);
  }

  static async create<Data = Unchecked, Result = Unchecked, Name extends string = string>(
    queue: QueueBase,
    name: Name,
    data: Data,
    opts?: JobsOptions,
  ): Promise<Job<Data, Result, Name>> {
    const job = new Job<Data, Result, Name>(queue, name, data, opts);
    if (job.parent) await submitChildren(queue, [job]);
    else job.id = await submit(queue.link, job, { integerIds: queue.integerIds });
    return job;
  }

  static async createBulk<Data = Unchecked, Result = Unchecked, Name extends string = string>(
    queue: QueueBase,
    list: readonly { name: Name; data: Data; opts?: JobsOptions | undefined }[],
  ): Promise<Job<Data, Result, Name>[]> {
    const jobs = list.map(({ name, data, opts }) =>
      new Job<Data, Result, Name>(queue, name, data, opts)
    );
    const plain = jobs.filter(({ parent }) => !parent);
    const [ids] = await Promise.all([
      submitAll(queue.link, plain, queue.integerIds),
      submitChildren(queue, jobs.filter(({ parent }) => parent)),
    ]);
    ids.forEach((id, at) => plain[at]!.id = id);
    return jobs;
  }

  static async fromId<Data = Unchecked, Result = Unchecked, Name extends string = string>(
    queue: QueueBase,
    id: string,
  ): Promise<Job<Data, Result, Name> | undefined> {
    const stored = await queue.link.find(id) ?? await nextRun(queue.link, id);
    return stored && jobOf(queue, stored) as Job<Data, Result, Name>;
  }

  static addJobLog(queue: QueueBase, id: string, line: string, keep?: number): Promise<number> {
    return new Job(queue, "", {}, {}, id).#append(keep ? [line, clearingLineOf(keep)] : [line]);
  }

  get queue(): QueueBase {
    return this.#queue;
  }

  get queueName(): string {
    return this.#queue.name;
  }

  get prefix(): string {
    return this.#queue.opts.prefix!;
  }

  /** Orrery's context of this attempt, with steps and waits. Throws outside the job's processor. */
  get ctx(): HandlerContext {
    const run = this.#running("`ctx`");
    run.usesContext = true;
    return run.ctx;
  }

  toJSON(): Record<string, Unchecked> {
    return { ...this } as Record<string, unknown>;
  }

  /** With the data and the results as JSON text. */
  asJSON(): JobJson & Record<string, Unchecked> {
    const { data = {}, returnvalue, stacktrace, failedReason } = this;
    const texts = Object.entries({ data, returnvalue, stacktrace, failedReason });
    return {
      ...this.toJSON(),
      ...Object.fromEntries(texts.map(([name, value]) => [name, JSON.stringify(value)])),
    } as JobJson;
  }

  async updateData(data: Data): Promise<void> {
    this.data = data;
    if (this.#run?.isOver === false) return await this.#run.setData(data);
    await this.#inOrder(async () => {
      const stored = await this.#changeable("updateData");
      if (stored === undefined) return;
      const [handle, payload] = [this.#handle(stored), asJson(data)];
      // What a processor has set would take precedence.
      const { data: changed, ...bullmq } = notesIn(stored.checkpoint) ?? {};
      await handle.amend({ payload, ...(changed !== undefined && { checkpoint: { bullmq } }) });
    }).catch(this.#explain("updateData"));
  }

  async updateProgress(progress: JobProgress): Promise<void> {
    if (this.#run?.isOver === false) await this.#run.setProgress(progress);
    else await this.#amend({ status: asJson(progress) });
    this.progress = progress;
    this.#queue.emit("progress", this, progress);
  }

  async log(line: string): Promise<number> {
    if (this.#run?.isOver === false) return this.#run.log(line, this.opts.keepLogs);
    return await this.#append([line]);
  }

  async #append(lines: readonly string[]): Promise<number> {
    const stored = await this.#amend({ log: lines.map(String) });
    return stored ? (await readLog(this.#queue.link, stored)).count : 0;
  }

  /** The job runs again at that time, however its processor ends. */
  async moveToDelayed(timestamp: number, _token?: string): Promise<void> {
    await this.#running("`moveToDelayed`").moveTo(timestamp);
    this.delay = Math.max(0, timestamp - Date.now());
  }

  async moveToWait(_token?: string): Promise<number> {
    await this.#running("`moveToWait`").moveTo(Date.now());
    return 0;
  }

  /** No retry follows if this attempt fails. */
  discard(): void {
    if (this.#run !== undefined) this.#run.isDiscarded = true;
  }

  async getState(): Promise<JobState | "unknown"> {
    return stateOf(await currentJob(this.#queue.link, this.id));
  }

  async isCompleted(): Promise<boolean> {
    return await this.getState() === "completed";
  }

  async isFailed(): Promise<boolean> {
    return await this.getState() === "failed";
  }

  async isDelayed(): Promise<boolean> {
    return await this.getState() === "delayed";
  }

  async isActive(): Promise<boolean> {
    return await this.getState() === "active";
  }

  async isWaiting(): Promise<boolean> {
    return await this.getState() === "waiting";
  }

  async isWaitingChildren(): Promise<boolean> {
    return await this.getState() === "waiting-children";
  }

  async remove(options?: { removeChildren?: boolean }): Promise<void> {
    if (!await removeJob(this.#queue.link, this.id, options?.removeChildren)) {
      throw new Error(`Job ${this.id} could not be removed because it is locked by another worker`);
    }
    this.#queue.emit("removed", this);
  }

  promote(): Promise<void> {
    return this.#setDelay("promote", 0);
  }

  changeDelay(delay: number): Promise<void> {
    return this.#setDelay("changeDelay", delay);
  }

  #setDelay(call: string, delay: number): Promise<void> {
    const { link } = this.#queue;
    return link.order.run(reachOfPromoting(this.id, this.repeatJobKey), async () => {
      if (delay !== 0 || !await promote(link, this.id)) {
        const stored = await this.#changeable(call, "delayed");
        if (stored === undefined) return;
        await this.#handle(stored).update({ delay }).catch(this.#explain(call, "delayed"));
      }
      this.delay = delay;
    });
  }

  #inOrder<Answer>(call: () => Promise<Answer>): Promise<Answer> {
    return this.#queue.link.order.run(reachOfJob(this.id), call);
  }

  async changePriority({ priority, lifo }: { priority?: number; lifo?: boolean }): Promise<void> {
    if (lifo) throw new NotSupportedError("lifo", "`lifo`");
    checkPriority(priority);
    const stored = await this.#changeable("changePriority");
    if (stored === undefined) return;
    // A new time puts it behind the jobs that have this priority.
    const isInLine = stored.state === "pending" && !stored.waitingFor?.length;
    const changes = { ...priorityFieldsOf(priority, stored.tags), ...(isInLine && { delay: 0 }) };
    await this.#queue.link.prepare([changes]);
    if (
      !await unless(
        409,
        this.#handle(stored).update(changes).catch(this.#explain("changePriority")),
      )
    ) {
      throw new NotSupportedError("active", `\`changePriority\` of the job ${this.id} now`);
    }
    this.priority = priority || 0;
  }

  async retry(state: FinishedStatus = "failed", opts: RetryOptions = {}): Promise<void> {
    await this.#inOrder(async () => {
      const stored = await this.#stored("reprocessJob", state);
      if (opts.resetAttemptsMade || opts.resetAttemptsStarted) await this.#reset(stored, opts);
      const data = notesIn(stored.checkpoint)?.data;
      if (stored.uniqueKey || priorityIn(stored.tags) > 0) warnOnce("retry");
      await this.#handle(stored).retry(
        state === "failed" ? {} : { fromStart: true, ...(data !== undefined && { payload: data }) },
      ).catch(this.#explain("reprocessJob", state));
    });
    const none = { failedReason: null, finishedOn: null, processedOn: null, returnvalue: null };
    Object.assign(this, none);
    if (opts.resetAttemptsMade) this.attemptsMade = 0;
    if (opts.resetAttemptsStarted) this.attemptsStarted = 0;
  }

  async #reset(stored: StoredJob, opts: RetryOptions): Promise<void> {
    const notes = notesIn(stored.checkpoint);
    // A completed job runs again without its checkpoint.
    if (stored.state === "completed" || stored.checkpoint !== null && notes === undefined) {
      throw new NotSupportedError(
        "reset-attempts",
        `resetting the attempts of the job ${this.id}, which has completed or uses \`ctx.checkpoint\``,
      );
    }
    const all = jobOf(this.#queue, { ...stored, checkpoint: null });
    const reset = {
      made: opts.resetAttemptsMade ? all.attemptsMade : notes?.reset?.made ?? 0,
      started: opts.resetAttemptsStarted ? all.attemptsStarted : notes?.reset?.started ?? 0,
    };
    await this.#handle(stored).amend({ checkpoint: { bullmq: { ...notes, reset } } });
  }

  /** Resolves with the job's result, or rejects with its `failedReason`. It needs no events. */
  async waitUntilFinished(_events?: unknown, ttl?: number): Promise<Result> {
    const signal = ttl ? AbortSignal.timeout(ttl) : undefined;
    const stored = await this.#outcome(signal).catch((error) => {
      if (!signal?.aborted) throw error;
      throw new Error(
        `Job wait ${this.name} timed out before finishing, no finish notification arrived after ${ttl}ms (id=${this.id})`,
      );
    });
    if (stored === undefined) throw missingJobError(this.#queue.toKey(this.id!), "isFinished");
    if (stored.state !== "completed") throw new Error(reasonOf(stored));
    return stored.result as Result;
  }

  async #outcome(signal: AbortSignal | undefined): Promise<Outcome | undefined> {
    const [{ link }, id] = [this.#queue, this.id!];
    if (this.opts.jobId === id) return await link.outcome([storedIdOf(link.queue, id)], signal);
    const found = await link.find(id);
    if (found === undefined) await untilStored(link, id, signal);
    return await link.outcome(found ? [found.id] : generatedIdsOf(link.queue, id), signal);
  }

  extendLock(_token: string, duration: number): Promise<number> {
    if (this.#run?.isOver !== false) return Promise.resolve(0);
    this.#run.lock?.extend(duration);
    return Promise.resolve(1);
  }

  async clearLogs(keepLogs?: number): Promise<void> {
    warnOnce("logs");
    if (this.#run?.isOver === false) return this.#run.clearLog(keepLogs);
    await this.#inOrder(async () => {
      const stored = await this.#queue.link.find(this.id);
      if (stored !== undefined) {
        await this.#handle(stored).amend({ log: [clearingLineOf(keepLogs)] });
      }
    });
  }

  async removeDeduplicationKey(): Promise<boolean> {
    return !!this.deduplicationId && await this.#queue.link.release(this.deduplicationId, this.id);
  }

  /** It fetches no next job. */
  async moveToCompleted(result: Result, token: string, _fetchNext?: boolean): Promise<Unchecked> {
    const run = this.#locked("moveToCompleted", token);
    const refusal = run.mayHaveOpenChildren &&
      await whyNoCompletion(this.#queue.link, run.ctx.jobId);
    if (refusal) throw refusal;
    await run.finish({ result });
    return [];
  }

  async moveToFailed(error: Error, token: string, _fetchNext?: boolean): Promise<Unchecked> {
    await this.#locked("moveToFailed", token).finish({ thrown: error });
    return [];
  }

  /** Tells whether the job has to wait. If so, it runs again after its children, however its processor ends. */
  async moveToWaitingChildren(
    _token?: string,
    { child }: MoveToWaitingChildrenOpts = {},
  ): Promise<boolean> {
    const run = this.#running("`moveToWaitingChildren`");
    const open = await this.#openChildren();
    if (!open.some(({ key }) => !child || key === family.keyOf(child))) return false;
    await this.#queue.link.client.job(run.ctx.jobId).amend({ awaitParents: true });
    // A failure just before that wouldn't end the wait.
    await this.#openChildren();
    run.movedToMs = Date.now();
    await run.lock?.release();
    return true;
  }

  async getChildrenValues<Value = Unchecked>(): Promise<Record<string, Value>> {
    return family.valuesOf(await this.#children("processed"));
  }

  async getDependencies(opts: DependenciesOpts = {}): Promise<Dependencies> {
    return family.dependenciesOf(await this.#children(), opts);
  }

  async getDependenciesCount(
    opts: { [Kind in DependencyKind]?: boolean } = {},
  ): Promise<{ [Kind in DependencyKind]?: number }> {
    const all = await this.#children();
    const asked = family.KINDS.filter((kind) => opts[kind]);
    const kinds = asked.length > 0 ? asked : family.KINDS;
    return Object.fromEntries(kinds.map((kind) => [kind, family.only(kind, all).length]));
  }

  async getIgnoredChildrenFailures(): Promise<Record<string, string>> {
    return family.valuesOf(await this.#children("ignored"));
  }

  getFailedChildrenValues(): Promise<Record<string, string>> {
    return this.getIgnoredChildrenFailures();
  }

  async removeChildDependency(): Promise<boolean> {
    const { parent } = this.opts;
    if (!parent || !await family.detach(this.#queue.link, this.id!, parent)) return false;
    delete this.parent;
    delete this.parentKey;
    return true;
  }

  async removeUnprocessedChildren(): Promise<void> {
    await family.removeUnprocessed(
      this.#queue.link,
      await this.#stored("removeUnprocessedChildren"),
    );
  }

  static {
    setRun = (job, run) => void (job.#run = run);
  }

  #running(used: string): Run {
    if (this.#run?.isOver === false) return this.#run;
    throw new NotSupportedError("outside", `${used} outside the processor of the job ${this.id}`);
  }

  async #children(kind?: DependencyKind): Promise<family.Child[]> {
    const { link } = this.#queue;
    const all = await currentChildren(link, await link.find(this.id));
    return kind === undefined ? all : family.only(kind, all);
  }

  /** Throws if a child has failed this job. */
  async #openChildren(): Promise<family.Child[]> {
    const all = await this.#children();
    if (family.only("failed", all).length === 0) return family.only("unprocessed", all);
    throw failedChildError(this.id!, "moveToWaitingChildren");
  }

  /** Calls that aren't awaited keep their order. */
  #amend(amendment: { status?: unknown; log?: string[] }): Promise<StoredJob | undefined> {
    return this.#inOrder(async () => {
      const command = amendment.log ? "addLog" : "updateProgress";
      const stored = await this.#changeable(command);
      return stored && await this.#handle(stored).amend(amendment).catch(this.#explain(command));
    });
  }

  /** As in BullMQ, the token "0" fits any lock. */
  #locked(method: string, token: string): Run {
    if (this.#run?.isOver) throw missingLockError(this.id);
    const run = this.#running(`\`${method}\``);
    if (token === this.token || token === "0") return run;
    const message = `Lock mismatch for job ${this.id}. Cmd moveToFinished from active`;
    throw withCode(ErrorCode.JobLockMismatch, new Error(message));
  }

  #handle({ id }: StoredJob) {
    return this.#queue.link.client.job(id);
  }

  /** Undefined, with a warning: it is a scheduler's next run, which isn't stored yet. A finished job may have its id. */
  async #changeable(command: string, wanted?: JobState): Promise<StoredJob | undefined> {
    const { link } = this.#queue;
    const isNext = !this.finishedOn && await nextRun(link, this.id) &&
      (await link.find(this.id))?.finishedAt !== null;
    return isNext ? void warnOnce("next-run") : await this.#stored(command, wanted);
  }

  /** Throws BullMQ's error if the job is gone, or not in the `wanted` state. */
  async #stored(command: string, wanted?: JobState): Promise<StoredJob> {
    const { link } = this.#queue;
    const stored = await link.find(this.id) ?? await nextRun(link, this.id);
    // BullMQ's `promote` looks only among the delayed jobs.
    if (stored === undefined && command !== "promote") throw missingJobError(this.id, command);
    const state = stateOf(stored);
    if (stored && state === (wanted ?? state)) return stored;
    const message = `Job ${this.id} is not in the ${wanted} state. ${command}`;
    throw withCode(ErrorCode.JobNotInState, new Error(message));
  }

  /** Handles the refusal of a change. If the job has gone or moved on since it was read, it throws as `#stored` does. */
  #explain(command: string, wanted?: JobState): (error: unknown) => Promise<never> {
    return async (error) => {
      const hasChanged = error instanceof RefusedError && [404, 409].includes(error.status);
      if (hasChanged) await this.#stored(command, wanted);
      throw error;
    };
  }
}

async function submitChildren(queue: QueueBase, jobs: readonly Job[]): Promise<void> {
  // The program may change the data while the ids are reserved.
  const copies = jobs.map((job) => ({ ...job, queue, data: payloadOf(job) }));
  const ids = queue.integerIds && await queue.integerIds.take(queue.link, jobs);
  jobs.forEach((job, at) => job.id = copies[at]!.id = ids?.[at] ?? newId(job.opts));
  await submitTrees(copies.map((job) => ({ job })));
}

/** What is known of a job both in the API and in its attempt. */
interface Facts {
  readonly id: string;
  readonly name: string;
  readonly payload: unknown;
  readonly checkpoint: unknown;
  readonly metadata?: Readonly<Record<string, string>> | null | undefined;
  readonly tags: readonly string[];
  readonly createdAt: string | Date;
  readonly maxAttempts: number;
}

/** The job after `ended` of its attempts in Orrery. */
export function jobAfter(queue: QueueBase, facts: Facts, ended: number): Job {
  const { maxAttempts, tags } = facts;
  const origin: Origin = originOf(facts.name, facts.metadata) ??
    { name: facts.name, opts: maxAttempts > 1 ? { attempts: maxAttempts } : {} };
  const { opts, attemptsMade = 0 } = origin;
  const { data: changed, reset } = notesIn(facts.checkpoint) ?? {};
  const id = opts.jobId && storedIdOf(queue.link.queue, opts.jobId) === facts.id
    ? opts.jobId
    : shownIdOf(queue.link.queue, facts.id);
  const job = new Job(
    queue,
    origin.name,
    changed === undefined ? facts.payload : changed,
    opts,
    id,
  );
  if (origin.attemptsMade === undefined && tags.includes("import:bullmq")) warnOnce("plain-import");
  job.timestamp = opts.timestamp || origin.timestamp || new Date(facts.createdAt).getTime();
  const fireMs = fireMsOf(facts.id);
  if (fireMs !== undefined) {
    // BullMQ makes a run before its time, and programs tell their minute by that. A node may make it later.
    job.timestamp = Math.min(job.timestamp, fireMs - 1);
    job.opts.delay = fireMs - job.timestamp;
  } else if (job.repeatJobKey !== undefined) job.opts.delay ??= 0;
  job.priority = priorityIn(tags);
  job.delay = 0;
  job.attemptsMade = attemptsMade + ended - (reset?.made ?? 0);
  job.attemptsStarted = attemptsMade + ended - (reset?.started ?? 0);
  return job;
}

export function jobOf(queue: QueueBase, stored: StoredJob): Job {
  assertValues(stored);
  const { attempts = [], startedAt, finishedAt } = stored;
  const isRunning = stored.state === "running";
  const job = jobAfter(queue, stored, stored.attempt - Number(isRunning));
  const errors = attempts.flatMap(({ outcome, error }) =>
    outcome !== "interrupted" && outcome !== "lost" && error || []
  );
  const last = attempts.at(-1);
  job.stalledCounter = attempts.filter(isStall).length;
  job.attemptsStarted +=
    attempts.filter((one) => one.outcome === "interrupted" || one.outcome === "lost").length +
    Number(isRunning);
  // The history may have dropped starts that a reset has counted.
  job.attemptsStarted = Math.max(job.attemptsStarted, Number(isRunning));
  job.progress = (stored.status ?? stored.progress ?? 0) as JobProgress;
  job.returnvalue = stored.result;
  for (const error of errors) {
    // The node keeps the whole of the latest error only.
    const whole = error === errors.at(-1) && stored.error?.name === error.name && stored.error;
    if (!whole) warnOnce("stacktrace");
    noteFailure(job, whole || { ...error, stack: `${error.name}: ${error.message}` });
  }
  if (stateOf(stored) === "failed") job.failedReason = reasonOf(stored);
  // A retry by hand forgets the reason and the start.
  const isAnew = stored.error === null && finishedAt === null && last?.outcome !== "interrupted";
  const hadFailed = errors.length >= (stored.retry?.attempts ?? stored.maxAttempts) ||
    errors.at(-1)?.name === "UnrecoverableError";
  if (isAnew || hadFailed && stored.state === "completed") {
    Reflect.deleteProperty(job, "failedReason");
  }
  if (stateOf(stored) === "delayed") {
    const delay = Date.parse(stored.runAt) - Date.parse(last?.finishedAt ?? stored.createdAt);
    // A node counts the delay from a moment before it creates the job.
    const { delay: asked = 0 } = job.opts;
    job.delay = last === undefined && delay <= asked && asked - delay < 1_000 ? asked : delay;
  }
  if (stored.upfront?.waiting && last === undefined) job.delay = job.opts.delay ?? 0;
  if (startedAt !== null && (isRunning || !isAnew)) job.processedOn = Date.parse(startedAt);
  if (finishedAt !== null) job.finishedOn = Date.parse(finishedAt);
  return job;
}

export function noteFailure(
  job: Job,
  { message, stack }: { readonly message: string; readonly stack?: string | undefined },
): void {
  job.failedReason = message;
  if (stack) job.stacktrace.push(stack);
  job.stacktrace.splice(0, job.stacktrace.length - (job.opts.stackTraceLimit ?? Infinity));
}

/** BullMQ has no cancelled jobs, so one that an operator has cancelled has failed. */
export function stateOf(stored: StoredJob | undefined): JobState | "unknown" {
  if (stored === undefined) return "unknown";
  const { state, tags, runAt, waitingFor = [] } = stored;
  if (stored.upfront?.waiting) return "waiting-children";
  if (state === "running") return "active";
  if (state === "completed") return state;
  if (state === "failed" || state === "cancelled") return "failed";
  const isDue = state === "pending" || waitingFor.length === 0 && Date.parse(runAt) <= Date.now();
  return !isDue ? "delayed" : priorityIn(tags) > 0 ? "prioritized" : "waiting";
}

export function reasonOf({ error }: Pick<Outcome, "error">): string {
  return error?.message ?? "the job was cancelled";
}
