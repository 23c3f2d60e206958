/**
 * Leases: the attempts of remote workers that this node supervises. To its dispatcher, this is an executor.
 *
 * Intuition: the node that starts an attempt counts it against the limits, takes its reports and watches its lease,
 * wherever the job's shard moves. Leases are in memory, so heartbeats commit nothing. When that node ends, the job's
 * owner takes the attempt over, and the worker notices nothing.
 *
 *     started ──handed out──▶ held ──end reported, or lease or grace period over──▶ ending ──job has handled it──▶ gone
 *     taking over ──counted, and stored as supervisor──▶ held
 *
 * Invariants: worker.L1. A job accepts reports only from the supervisor that it has stored, so a node that was taken
 * for dead ends no attempt. worker.L2. Leases run only while this node could have heard their heartbeats.
 * worker.L3. An attempt ends as never begun only if its worker is known not to have it. worker.L4. A report that is
 * sent again has no further effect. worker.L5. The polls of a worker that misses heartbeats are ended, so that it
 * gets neither new jobs nor those that it is about to lose. worker.L6. The silence of a worker counts against a job
 * only if the worker was there to receive it, and its process had no other.
 * @module
 */
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { deadline, delay } from "../../runtime/async.ts";
import { actorId, type InstanceId } from "../../runtime/ids.ts";
import { STORE_RETRY_MIN_MS } from "../../runtime/limits.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { type JobRequestCall, SubmissionRefused } from "../continuation/submit_call.ts";
import {
  refusedWaits,
  suspension,
  type WaitAnswer,
  type WaitReport,
  type WaitRequest,
} from "../continuation/waits.ts";
import type { SignalJob } from "../dispatch/attempt_writer_driver.ts";
import { Dispatcher, type DispatcherOptions } from "../dispatch/dispatcher_driver.ts";
import { tryKeyOf } from "../dispatch/history.ts";
import {
  type AttemptKey,
  type AttemptOrder,
  type AttemptOutcome,
  type AttemptReports,
  idempotencyKeyOf,
} from "../executor/port.ts";
import { queueOfLane } from "../job/codec.ts";
import type { ExecutorPlace, JobEffect, JobMessage, JobReply } from "../job/messages.ts";
import { maxAttemptsOf } from "../job/retry_policy.ts";
import type { AssignedWorker } from "../job/state.ts";
import { covers } from "../ownership/ownership.ts";
import { ANSWER_CHARS_MAX, GRACE_MS, heartbeatMsOf, STORE_WAIT_MS } from "./limits.ts";
import type { LostAttempt, Neighbours } from "./neighbours_driver.ts";
import {
  type EndAnswer,
  type HandedAttempt,
  handlerOf,
  type Heartbeat,
  processOf,
  type Report,
  type StopOrder,
  type Verdict,
  type WorkerHandler,
  type WorkerKey,
  workerToken,
} from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";
import { earliest, type Occupancy } from "./reservations_driver.ts";
import { StoredEnds } from "./stored_ends.ts";

const LOOK_EVERY_MS = 100;
const OK: Verdict = { verdict: "ok" };
const SLOW: Verdict = { verdict: "retry", message: "the store hasn't answered yet" };
const MOVING: Verdict = { verdict: "retry", message: "another node is taking the attempt over" };
const FULL: Verdict = { verdict: "retry", message: "the answer has no room for this verdict" };
const OVER = { verdict: "stale", message: "the attempt has ended" } as const;
const NOT_CANCELLED: Verdict = {
  verdict: "refused",
  message: "the job was not cancelled: report cancelled only after a stop order with that reason",
};

/** A verdict; null: this node doesn't supervise the attempt. */
export type LocalVerdict = Verdict | null;

/** The worker that a report or heartbeat comes from. */
export interface Sender {
  readonly id: string;
  readonly key: WorkerKey;
}

/** The parts of a node that take part in its attempts. */
export interface AttemptHooks {
  /** Called when an attempt begins here; returns its order, with the trace context of its span. */
  began(order: AttemptOrder): AttemptOrder;
  /** Wraps the receiver of reports. */
  reports(reports: AttemptReports): AttemptReports;
  /** The id of the job that a call submits, as the `number`th outside of steps. Throws a `SubmissionRefused`. */
  check(
    order: AttemptOrder,
    call: { call: JobRequestCall; number: number; key: WorkerKey },
  ): string;
  /** The request with the children that it asks for, or its refusal. */
  checkWaits(order: AttemptOrder, request: WaitRequest, key: WorkerKey): WaitRequest | WaitAnswer;
  /** The outcome of an attempt that returned `result` after these calls. */
  complete(
    order: AttemptOrder,
    end: { result: string; calls: readonly JobRequestCall[]; key: WorkerKey },
  ): AttemptOutcome;
}

export interface LeasesOptions
  extends Omit<DispatcherOptions, "remote" | "events" | "histories" | "omitsValues"> {
  readonly self: ExecutorPlace;
  readonly registry: WorkerRegistry;
  readonly neighbours: Pick<Neighbours, "endedUnreported" | "wasAlone">;
  /** The attempt of this job has ended. */
  readonly onEnd: (jobId: string) => void;
  readonly mayWork: () => boolean;
  /** Ends the waiting polls of this worker, on all nodes (worker.L5). */
  readonly endPolls: (workerId: string) => void;
  /** Resolves when the limiters know how many attempts of this lane the node counts. */
  readonly recount: (lane: string) => Promise<void>;
}

/** An attempt that a worker runs, for people. */
export interface LeasedJob {
  readonly id: string;
  readonly name: string;
  readonly queue: string;
  readonly attempt: number;
  readonly startedAtMs: number;
}

/** How the attempts of a take were handed out. */
export interface Handout {
  readonly workerId: string;
  /** Their poll had waited, so its worker may have gone before. */
  readonly isOld: boolean;
  /** The nodes of the cluster at that time. */
  readonly nodes: readonly InstanceId[];
}

interface Lease {
  /** As the worker has it. */
  readonly token: string;
  order: AttemptOrder;
  readonly queue: string;
  readonly worker: AssignedWorker;
  readonly takeId: string | undefined;
  state: "started" | "taking-over" | "held" | "ending";
  /** Called once, when the dispatcher has ordered it, or it has ended before. */
  ready: ((attempt?: HandedAttempt) => void) | undefined;
  /** Wall clock, ms. */
  startedAtMs: number;
  /** When the lease began or was last renewed (monotonic, ms). */
  renewedMs: number;
  /** Heartbeats that were missed in a row, at the last look. */
  missed: number;
  /** False while it waits for the rest of its take: its lease doesn't run yet. */
  isHandedOut: boolean;
  /** Absent: not yet, or by another node. */
  handout: Handout | undefined;
  /** The worker has shown that it has the attempt. */
  isReceived: boolean;
  handler: WorkerHandler | undefined;
  stop: { readonly reason: "cancelled" | "timeout"; sinceMs: number } | undefined;
  /** The highest `seq` of each kind of report, and the writes that a repeated report waits for (worker.L4). */
  seqs: Record<string, number> | undefined;
  writes: Map<string, Promise<LocalVerdict>> | undefined;
  /** Its latest request about waits, for a repetition of that. */
  asked?: { readonly seq: number | undefined; readonly verdict: Promise<LocalVerdict> };
  end: PromiseWithResolvers<LocalVerdict> | undefined;
  /** The end that came from its worker, if one did. */
  reportedEnd: AttemptOutcome["kind"] | undefined;
}

type RunEffect = Extract<JobEffect, { kind: "run" | "take-over" }>;

/** One per node. */
export class Leases {
  readonly #options: LeasesOptions;
  readonly #dispatcher: Dispatcher;
  #reports: AttemptReports;
  #hooks: AttemptHooks | undefined;
  /** By the token of the attempt. */
  readonly #leases = new ChurnMap<string, Lease>();
  /** By the worker's id, and the token that it has. */
  readonly #byWorker = new Map<string, ChurnMap<string, Lease>>();
  readonly #storedEnds = new StoredEnds();
  /** Null: no timer runs. */
  #lookedMs: number | null = null;

  constructor(options: LeasesOptions) {
    this.#options = options;
    this.#dispatcher = new Dispatcher({
      ...options,
      signal: this.#signal,
      omitsValues: true,
      events: { publish: () => {} },
    });
    this.#reports = this.#dispatcher;
    this.#dispatcher.join({
      run: (order) => this.#ordered(order),
      abort: (token, reason) => this.#aborted(token, reason),
      knows: () => true,
    });
  }

  join(hooks: AttemptHooks): void {
    this.#hooks = hooks;
    this.#reports = hooks.reports(this.#dispatcher);
  }

  /** Ended attempts whose jobs have not handled the end yet. */
  get unacknowledged(): number {
    return this.#dispatcher.unacknowledged;
  }

  /** A start for a worker is committed. `ready` gets the attempt when it is due and its steps are known to be readable. */
  start(
    effect: RunEffect & { readonly worker: AssignedWorker },
    { snapshot, takeId, ready }: { snapshot: Snapshot } & Pick<Lease, "takeId" | "ready">,
  ): void {
    this.#add(effect, { snapshot, takeId, ready, state: "started" });
  }

  /** The attempt's supervisor has ended: counts it here, and then stores that (worker.O1). */
  async takeOver(
    effect: Extract<JobEffect, { kind: "take-over" }>,
    snapshot: Snapshot,
  ): Promise<void> {
    let lease = this.#leases.get(effect.order.key.token);
    if (lease?.state === "taking-over") return;
    if (lease === undefined) {
      const { promise: ordered, resolve } = Promise.withResolvers<unknown>();
      lease = this.#add(effect, {
        snapshot,
        takeId: undefined,
        ready: resolve,
        state: "taking-over",
      });
      lease.startedAtMs = effect.startedAtMs;
      await ordered;
    }
    await this.#options.recount(snapshot.index.lane);
    const { key } = lease.order;
    const { token } = key;
    const { self } = this.#options;
    // Refused: the attempt is over, or another node supervises it or is about to.
    if (!await this.#tell(key, { kind: "supervise", token, node: self })) {
      return this.#end(lease, TAKEN_OVER);
    }
    // An end that was sent before this node was the supervisor may still be refused.
    await lease.end?.promise;
    if (this.#leases.get(token) === undefined) {
      // It has ended here meanwhile, which its job didn't accept yet: its steps may be unreadable.
      const why = "was running it when its node went down, and no other node could take it over";
      const outcome = { ...this.#lost(lease, why), shared: true } as const;
      return void await this.#tell(key, { kind: "ended", token, outcome, supervisor: self.boot });
    }
    if (lease.state !== "taking-over") return;
    // The answer with the attempt may have ended with its node.
    if (this.#isKnownLost(lease)) this.#end(lease, NOT_RECEIVED);
    else this.#hold(lease);
  }

  /** A user has cancelled the attempt's job. */
  cancel({ token }: AttemptKey): void {
    this.#dispatcher.abort(token, "cancelled");
  }

  /** The job's new owner asks whether the attempt was ever started here. */
  confirm(key: AttemptKey): void {
    this.#dispatcher.confirm(key);
  }

  /** The attempts of a take that are still held. Their leases begin now: the first may have waited for the last. */
  handOut(attempts: readonly HandedAttempt[], handout: Handout): HandedAttempt[] {
    const leases = this.#byWorker.get(handout.workerId);
    return attempts.filter(({ token }) => {
      const lease = leases?.get(token);
      if (lease?.state !== "held") return false;
      lease.isHandedOut = true;
      lease.handout = handout;
      this.#hold(lease);
      return true;
    });
  }

  /** Gives back the worker's attempts that it won't get: one by its token, or those of a take (worker.L3). */
  giveBack(workerId: string, which: { token: string } | { takeId: string }): void {
    const leases = this.#byWorker.get(workerId);
    const found = "token" in which
      ? [leases?.get(which.token)]
      : leases?.values().filter(({ takeId }) => takeId === which.takeId) ?? [];
    for (const lease of found) {
      if (lease?.state === "held" && !lease.isReceived) this.#end(lease, NOT_RECEIVED);
    }
  }

  /** Gives back the attempts of a take that are not ready to be handed out yet. */
  giveBackUnready(workerId: string, takeId: string): void {
    for (const lease of this.#byWorker.get(workerId)?.values() ?? []) {
      if (lease.takeId === takeId && lease.state === "started") this.#end(lease, NOT_RECEIVED);
    }
  }

  /** Renews the listed leases, and ends attempts that the worker doesn't have. Returns the tokens that are known here. */
  heartbeat(
    sender: Sender,
    { held, finishedPoll }: Heartbeat,
  ): { readonly known: string[]; readonly stop: StopOrder[] } {
    const known: string[] = [];
    const stop: StopOrder[] = [];
    const leases = this.#byWorker.get(sender.id)?.values() ?? [];
    const listed = new Set(leases.length > 0 ? held : []);
    for (const lease of leases) {
      if (lease.state !== "held" || !covers(sender.key.namespaces, lease.queue)) continue;
      const { token, worker } = lease;
      if (listed.has(token)) {
        this.#renew(lease);
        known.push(token);
        if (lease.stop !== undefined) stop.push({ token, reason: lease.stop.reason });
      } else if (worker.poll <= finishedPoll) {
        const why = "dropped it without reporting its end";
        this.#end(lease, lease.isReceived ? this.#lost(lease, why) : NOT_RECEIVED);
      }
    }
    return { known, stop };
  }

  /** Applies the reports in their order; resolves with their verdicts, after `STORE_WAIT_MS` at the latest. */
  async report(sender: Sender, reports: readonly Report[]): Promise<LocalVerdict[]> {
    const verdicts: LocalVerdict[] = [];
    const waits: Promise<unknown>[] = [];
    reports.forEach((report, at) => {
      const verdict = this.#apply(sender, report);
      verdicts.push(verdict instanceof Promise ? SLOW : verdict);
      if (verdict instanceof Promise) waits.push(verdict.then((final) => verdicts[at] = final));
    });
    if (waits.length === 0) return verdicts;
    await deadline(Promise.all(waits), STORE_WAIT_MS, this.#options).catch(() => {});
    return withinAnswer(verdicts);
  }

  /** The attempts in a process that have not ended. */
  occupancyOf(process: string): Occupancy {
    const leases = this.#openIn(process);
    const nowMs = this.#options.clock.wallMs();
    const starts = leases.filter(({ order }) => order.exclusive).map((one) =>
      one.startedAtMs || nowMs
    );
    return { attempts: leases.length, atMostOnceSinceMs: earliest(starts) };
  }

  /** Tells whether an attempt that has not ended may have run beside the lost one. */
  hasNeighbour({ workerId, silentAtMs }: LostAttempt): boolean {
    // A worker may end without its process, as in a thread, and the others there go on taking jobs.
    return this.#openIn(processOf(workerId))
      .some(({ worker, startedAtMs }) => worker.id === workerId || startedAtMs < silentAtMs);
  }

  /** The attempts that are held, by the id of their worker. */
  jobs(): Map<string, LeasedJob[]> {
    const jobOf = ({ order: { key, name }, queue, startedAtMs }: Lease): LeasedJob => (
      { id: key.jobId, name, queue, attempt: key.attempt, startedAtMs }
    );
    return new Map(Array.from(
      this.#byWorker,
      ([id, leases]) => [id, leases.values().filter(({ state }) => state === "held").map(jobOf)],
    ));
  }

  #openIn(process: string): Lease[] {
    return this.#byWorker.entries()
      .filter(([id]) => id.endsWith(process) && processOf(id) === process)
      .flatMap(([, leases]) => leases.values().filter(({ end }) => !end)).toArray();
  }

  #add(
    effect: RunEffect & { readonly worker: AssignedWorker },
    { snapshot, takeId, ready, state }:
      & { readonly snapshot: Snapshot }
      & Pick<Lease, "takeId" | "ready" | "state">,
  ): Lease {
    const { order, worker } = effect;
    const lease: Lease = {
      token: workerToken(order.key),
      order: { ...order, steps: [] },
      queue: queueOfLane(snapshot.index.lane) ?? "",
      worker,
      takeId,
      state,
      ready,
      startedAtMs: 0,
      renewedMs: 0,
      missed: 0,
      isHandedOut: takeId === undefined,
      handout: undefined,
      isReceived: false,
      handler: undefined,
      stop: undefined,
      seqs: undefined,
      writes: undefined,
      end: undefined,
      reportedEnd: undefined,
    };
    this.#leases.set(order.key.token, lease);
    let own = this.#byWorker.get(worker.id);
    if (own === undefined) this.#byWorker.set(worker.id, own = new ChurnMap());
    own.set(lease.token, lease);
    const repeated = effect.kind === "take-over" || effect.repeated;
    this.#dispatcher.perform(
      { kind: "run", boot: this.#options.self.boot, order, repeated },
      snapshot,
    );
    return lease;
  }

  #remove(lease: Lease): void {
    this.#leases.delete(lease.order.key.token);
    const own = this.#byWorker.get(lease.worker.id);
    if (own?.delete(lease.token) && own.size === 0) this.#byWorker.delete(lease.worker.id);
    this.#tellReady(lease);
  }

  #tellReady(lease: Lease, attempt?: HandedAttempt): void {
    const { ready } = lease;
    lease.ready = undefined;
    ready?.(attempt);
  }

  /** The dispatcher has read the attempt's steps. It is handed out at its due time, never before. */
  #ordered(order: AttemptOrder): void {
    const { clock } = this.#options;
    const lease = this.#leases.get(order.key.token);
    if (lease === undefined || lease.state === "ending") return;
    if (lease.state === "started") {
      const earlyMs = order.notBeforeMs - clock.wallMs();
      if (earlyMs > 0) return void clock.after(earlyMs, () => this.#ordered(order));
      if (this.#isKnownLost(lease)) return this.#end(lease, NOT_RECEIVED);
    }
    const [firstStep] = order.steps;
    // A takeover is no late start, for metrics and traces.
    const notBeforeMs = lease.state === "taking-over" ? clock.wallMs() : order.notBeforeMs;
    const kept = { ...order, steps: [], waits: undefined, notBeforeMs };
    lease.order = this.#hooks?.began(kept) ?? kept;
    if (lease.state === "taking-over") return this.#tellReady(lease);
    lease.startedAtMs = clock.wallMs();
    this.#hold(lease);
    this.#tellReady(lease, this.#handedAttempt(lease, { hasSteps: firstStep !== undefined }));
  }

  #handedAttempt(lease: Lease, { hasSteps }: { hasSteps: boolean }): HandedAttempt {
    const { key: { jobId, attempt }, checkpoint, run, ...order } = lease.order;
    return {
      token: lease.token,
      jobId,
      name: order.name,
      queue: lease.queue,
      payload: order.payload,
      attempt,
      maxAttempts: maxAttemptsOf(lease.order, this.#handlerOf(lease)?.retry),
      idempotencyKey: idempotencyKeyOf(lease.order),
      fence: order.fence,
      scheduledForMs: order.scheduledForMs,
      timeoutMs: this.#timeoutOf(lease),
      checkpoint: checkpoint === "null" ? undefined : checkpoint,
      checkpointFinal: order.checkpointFinal,
      revision: order.revision,
      parents: order.parents,
      run,
      traceparent: order.trace?.parent,
      hasSteps: hasSteps || order.waitSummary !== undefined || undefined,
      historyChars: order.historyChars || undefined,
      waitSummary: order.waitSummary,
    };
  }

  /** `drain`: the job has refused a write of this node (worker.L1). */
  #aborted(token: string, reason: "cancelled" | "drain"): void {
    const lease = this.#leases.get(token);
    if (lease === undefined) return;
    if (reason === "drain") this.#end(lease, TAKEN_OVER);
    else if (lease.state === "started") this.#end(lease, { kind: "cancelled" });
    else lease.stop ??= { reason, sinceMs: this.#options.clock.monotonicMs() };
  }

  /** Tells whether a heartbeat has shown already that the worker won't get the attempt (worker.L3). */
  #isKnownLost({ worker, token }: Lease): boolean {
    const { finishedPoll, held } = this.#options.registry.heartbeatOf(worker.id);
    return worker.poll <= finishedPoll && !held.includes(token);
  }

  #hold(lease: Lease): void {
    lease.state = "held";
    lease.renewedMs = this.#options.clock.monotonicMs();
    if (this.#lookedMs === null) this.#lookLater();
  }

  #renew(lease: Lease): void {
    lease.isReceived = true;
    lease.renewedMs = this.#options.clock.monotonicMs();
  }

  /** After a takeover it is known only from the worker's next request. */
  #handlerOf(lease: Lease): WorkerHandler | undefined {
    if (lease.handler !== undefined) return lease.handler;
    const worker = this.#options.registry.get(lease.worker.id)?.worker;
    return lease.handler = worker && handlerOf(worker, lease.order.name);
  }

  #timeoutOf(lease: Lease): number | undefined {
    return lease.order.timeoutMs ?? this.#handlerOf(lease)?.timeoutMs;
  }

  #apply(sender: Sender, report: Report): LocalVerdict | Promise<LocalVerdict> {
    const lease = this.#byWorker.get(sender.id)?.get(report.token);
    if (lease === undefined) return this.#afterStoredEnd(sender, report);
    if (!covers(sender.key.namespaces, lease.queue)) return null;
    if (lease.state === "started" || lease.state === "taking-over") return MOVING;
    if (lease.end !== undefined) {
      return lease.end.promise.then((verdict) =>
        verdict === null || report.kind === "end" && lease.reportedEnd
          ? verdict
          : this.#afterStoredEnd(sender, report) ?? OVER
      );
    }
    this.#renew(lease);
    const { key } = lease.order;
    switch (report.kind) {
      case "progress":
        if (isNew(lease, report)) this.#reports.progress(key, report.percent);
        return OK;
      case "log":
        if (isNew(lease, report)) this.#reports.log(key, report.lines);
        return OK;
      case "checkpoint":
        if (isNew(lease, report)) lease.writes?.delete("checkpoint");
        return this.#write(
          lease,
          "checkpoint",
          () => this.#reports.checkpoint(key, report.value, report.final),
        );
      case "step":
        return this.#write(
          lease,
          tryKeyOf(report.step),
          () => this.#reports.step(key, ...report.step),
        );
      case "wait": {
        const { seq, request } = report;
        if (seq === undefined || lease.asked?.seq !== seq) {
          lease.asked = { seq, verdict: this.#askAboutWaits(lease, request, sender.key) };
        }
        return lease.asked.verdict;
      }
      case "submit":
        return this.#checkCall(lease, { ...report, key: sender.key });
      case "end":
        return this.#endAsReported(lease, report, sender.key);
    }
  }

  /** Also for the reports that are sent again with the end: a worker forgets an attempt at its first `stale`. */
  #afterStoredEnd({ id, key }: Sender, { token }: Report): LocalVerdict {
    const end = this.#storedEnds.get(token);
    if (end?.workerId !== id || !covers(key.namespaces, end.queue)) return null;
    return { ...OVER, ...end.answer };
  }

  #write(lease: Lease, name: string, write: () => Promise<void>): Promise<LocalVerdict> {
    const writes = lease.writes ??= new Map<string, Promise<LocalVerdict>>();
    const written = writes.get(name) ?? write().then(() => OK, (error: Error): LocalVerdict => {
      writes.delete(name);
      return lease.state === "ending" ? null : { verdict: "refused", message: error.message };
    });
    writes.set(name, written);
    return written;
  }

  async #askAboutWaits(lease: Lease, request: WaitRequest, key: WorkerKey): Promise<LocalVerdict> {
    const checked = this.#hooks?.checkWaits(lease.order, request, key) ?? request;
    try {
      const { refusal, ...answer } = "kind" in checked
        ? await this.#reports.wait(lease.order.key, checked)
        : checked;
      if (refusal === undefined) return { verdict: "ok", ...answer };
      const { message, retryable } = refusal;
      return { verdict: "refused", message, ...(retryable && { retryable }) };
    } catch (error) {
      if (lease.state === "ending") return null;
      return { verdict: "refused", message: (error as Error).message };
    }
  }

  #suspension({ order }: Lease, report: WaitReport, key: WorkerKey): AttemptOutcome {
    const request = { kind: "wait", ...report } as const;
    const checked = this.#hooks?.checkWaits(order, request, key) ?? request;
    return "kind" in checked ? suspension(checked as WaitReport) : refusedWaits(checked.refusal!);
  }

  #checkCall({ order }: Lease, call: Parameters<AttemptHooks["check"]>[1]): Verdict {
    try {
      if (this.#hooks === undefined) throw new SubmissionRefused("this node takes no submissions");
      return { verdict: "ok", id: this.#hooks.check(order, call) };
    } catch (error) {
      if (!(error instanceof SubmissionRefused)) throw error;
      const { message, retryable } = error;
      return { verdict: "refused", message, ...(retryable && { retryable }) };
    }
  }

  #endAsReported(
    lease: Lease,
    { outcome, submitted: calls = [] }: Extract<Report, { kind: "end" }>,
    key: WorkerKey,
  ): LocalVerdict | Promise<LocalVerdict> {
    if (outcome.kind === "cancelled" && lease.stop?.reason !== "cancelled") return NOT_CANCELLED;
    lease.reportedEnd = outcome.kind;
    if (outcome.kind === "timeout") this.#end(lease, this.#timedOut(lease));
    else if (outcome.kind === "interrupted" && outcome.waits !== undefined) {
      this.#end(lease, this.#suspension(lease, outcome.waits, key));
    } else if (outcome.kind !== "ok" || calls.length === 0) this.#end(lease, outcome);
    else {
      const { result } = outcome;
      const checked = this.#hooks?.complete(lease.order, { result, calls, key }) ?? outcome;
      this.#end(lease, checked.kind === "ok" ? { ...outcome, ...checked } : checked);
    }
    return lease.end?.promise ?? null;
  }

  #end(lease: Lease, outcome: AttemptOutcome): void {
    if (lease.state === "ending") return;
    this.#close(lease, { mayRun: lease.reportedEnd === undefined && outcome !== NOT_RECEIVED });
    const hasFailed = outcome.kind === "error" || outcome.kind === "timeout";
    const retry = hasFailed ? this.#handlerOf(lease)?.retry : undefined;
    this.#reports.ended(lease.order.key, hasFailed && retry ? { ...outcome, retry } : outcome);
  }

  /** The lease has run out (worker.L6). */
  async #expire(lease: Lease): Promise<void> {
    const { clock, neighbours, hasRevision } = this.#options;
    const { worker: { id: workerId, leaseMs }, order: { key }, startedAtMs, handout } = lease;
    const outcome = this.#lost(lease, `sent no heartbeat for ${leaseMs} ms`);
    // An older node wouldn't find a suspect in its lane.
    if (hasRevision?.() === false) return this.#end(lease, outcome);
    const silentMs = clock.monotonicMs() - lease.renewedMs;
    const heardMs = lease.isReceived ? clock.wallMs() - silentMs : startedAtMs;
    const leastMs = Math.max(0, Math.round(heardMs - startedAtMs));
    const ran = { leastMs, mostMs: leastMs + heartbeatMsOf(leaseMs) };
    this.#close(lease, { mayRun: true });
    const silentAtMs = heardMs + 2 * heartbeatMsOf(leaseMs);
    const isToBlame = handout !== undefined && (lease.isReceived || !handout.isOld) &&
      await neighbours.wasAlone(
        { workerId, jobId: key.jobId, atMs: startedAtMs, silentAtMs },
        handout.nodes,
      );
    this.#reports.ended(key, { ...outcome, ran, ...(!isToBlame && { shared: true }) });
  }

  /** `mayRun`: the worker hasn't said that the handler has ended. */
  #close(lease: Lease, { mayRun }: { mayRun: boolean }): void {
    const { clock, neighbours, onEnd } = this.#options;
    const { worker: { id: workerId, leaseMs }, order: { key: { jobId } } } = lease;
    lease.state = "ending";
    lease.end = Promise.withResolvers();
    this.#tellReady(lease);
    if (mayRun) neighbours.endedUnreported({ workerId, jobId, atMs: clock.wallMs() }, leaseMs);
    onEnd(jobId);
  }

  /** Signs the dispatcher's messages (worker.L1), and learns when a job has handled an end. */
  readonly #signal: SignalJob = (id, message, settle) => {
    const { signal, self } = this.#options;
    signal(id, { ...message, supervisor: self.boot }, (settled) => {
      settle(settled);
      if (message.kind !== "ended" && message.kind !== "ended-submitting") return;
      if (settled.kind !== "handled" && settled.kind !== "missing") return;
      const lease = this.#leases.get(message.token);
      if (lease === undefined) return;
      this.#remove(lease);
      const reply = settled.kind === "handled" ? settled.reply : undefined;
      if (reply?.kind !== "done") return lease.end?.resolve(null);
      const answer = answerToEnd(lease, reply);
      if (lease.reportedEnd !== undefined) {
        this.#storedEnds.add(lease.token, {
          workerId: lease.worker.id,
          queue: lease.queue,
          answer,
        });
      }
      lease.end?.resolve({ verdict: "ok", ...answer });
    });
  };

  /** Repeats a message until the attempt's job has handled it; false: it was refused. */
  async #tell({ jobId }: AttemptKey, message: JobMessage): Promise<boolean> {
    const { clock, signal } = this.#options;
    for (;;) {
      const settled = await new Promise<MessageOutcome<JobReply>>((settle) =>
        signal(actorId(jobId), message, settle)
      );
      if (settled.kind === "missing") return false;
      if (settled.kind === "handled") return settled.reply?.kind === "done";
      await delay(STORE_RETRY_MIN_MS, { clock });
    }
  }

  #lookLater(): void {
    const { clock, mayWork } = this.#options;
    const lookedMs = this.#lookedMs = clock.monotonicMs();
    clock.after(LOOK_EVERY_MS, () => {
      const nowMs = clock.monotonicMs();
      // A timer that is late shows for how long this process was paused or blocked.
      const deafMs = Math.max(0, nowMs - lookedMs - (mayWork() ? 2 * LOOK_EVERY_MS : 0));
      const silent = new Set<string>();
      for (const lease of this.#leases.values()) {
        if (lease.state !== "held" || !lease.isHandedOut) continue;
        this.#look(lease, { nowMs, deafMs });
        if (isSilent(lease, nowMs)) silent.add(lease.worker.id);
      }
      for (const workerId of silent) this.#options.endPolls(workerId);
      if (this.#leases.size > 0) this.#lookLater();
      else this.#lookedMs = null;
    });
  }

  #look(lease: Lease, { nowMs, deafMs }: { nowMs: number; deafMs: number }): void {
    const { leaseMs } = lease.worker;
    lease.renewedMs = Math.min(nowMs, lease.renewedMs + deafMs); // (worker.L2)
    if (nowMs - lease.renewedMs >= leaseMs) return void this.#expire(lease);
    const { stop } = lease;
    if (stop === undefined) {
      const ranMs = this.#options.clock.wallMs() - lease.startedAtMs;
      if (ranMs >= (this.#timeoutOf(lease) ?? Infinity)) {
        lease.stop = { reason: "timeout", sinceMs: nowMs };
      }
      return;
    }
    stop.sinceMs = Math.min(nowMs, stop.sinceMs + deafMs);
    const graceMs = (this.#handlerOf(lease)?.graceMs ?? GRACE_MS) + 2 * heartbeatMsOf(leaseMs);
    if (nowMs - stop.sinceMs < graceMs) return;
    // A worker that died before the time-out would make it a failure of all its jobs (worker.L6).
    if (stop.reason === "timeout" && lease.renewedMs < stop.sinceMs) return;
    this.#end(lease, stop.reason === "timeout" ? this.#timedOut(lease) : { kind: "cancelled" });
  }

  #timedOut(lease: Lease): AttemptOutcome {
    const timeoutMs = this.#timeoutOf(lease);
    const bound = timeoutMs === undefined ? "" : ` of ${timeoutMs} ms`;
    const message = `the attempt ran longer than its time-out${bound}`;
    return { kind: "timeout", error: { name: "TimeoutError", message } };
  }

  #lost({ worker: { id } }: Lease, why: string): Extract<AttemptOutcome, { kind: "lost" }> {
    const host = this.#options.registry.get(id)?.worker.host;
    const message = `the attempt was lost: worker ${id}${host ? ` on ${host}` : ""} ${why}`;
    return { kind: "lost", error: { name: "AttemptLost", message } };
  }
}

/** Puts off large verdicts once the answer is full: one that fits into no message would hold up all of its reports. */
function withinAnswer(verdicts: readonly LocalVerdict[]): LocalVerdict[] {
  let chars = 0;
  return verdicts.map((verdict) => {
    const values = verdict?.verdict === "ok" ? verdict.outcomes ?? verdict.ended : undefined;
    if (!values?.length) return verdict;
    if (chars >= ANSWER_CHARS_MAX) return FULL;
    chars += JSON.stringify(values).length;
    return verdict;
  });
}

function answerToEnd({ reportedEnd }: Lease, { state, error }: EndAnswer): EndAnswer {
  if (state === undefined) return {};
  const isNews = error !== undefined && reportedEnd !== "error" && reportedEnd !== "timeout";
  return isNews ? { state, error } : { state };
}

/** True once for each heartbeat's time, from the second missed one on, and when the lease has run out. */
function isSilent(lease: Lease, nowMs: number): boolean {
  const missed = Math.floor((nowMs - lease.renewedMs) / heartbeatMsOf(lease.worker.leaseMs));
  const isNews = missed > lease.missed || lease.state === "ending";
  lease.missed = missed;
  return missed >= 2 && isNews;
}

const NOT_RECEIVED: AttemptOutcome = {
  kind: "interrupted",
  error: { name: "AttemptInterrupted", message: "its worker never received the attempt" },
  begun: false,
};

/** Frees the attempt's slot here and ends its span. Its job refuses it (worker.L1). */
const TAKEN_OVER: AttemptOutcome = {
  kind: "interrupted",
  error: { name: "AttemptInterrupted", message: "this node no longer supervises the attempt" },
};

/** Tells whether the report is later than all of its kind so far, and notes it (worker.L4). */
function isNew(lease: Lease, { kind, seq }: Report): boolean {
  if (seq === undefined) return true;
  const seqs = lease.seqs ??= {};
  if (seq <= (seqs[kind] ?? -1)) return false;
  seqs[kind] = seq;
  return true;
}
