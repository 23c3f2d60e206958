/**
 * Lease: one attempt of a remote worker, on the node that supervises it. It takes the worker's reports, and ends the
 * attempt when the worker is silent or doesn't stop.
 *
 *     started ──handed out──▶ held ──end reported, or lease or grace period over──▶ ending ──job has handled it──▶ gone
 *     taking over ──counted, and stored as supervisor──▶ held
 *
 * Invariants: worker.L1. A job accepts reports only from the supervisor that it has stored, so a node that was taken
 * for dead ends no attempt. worker.L2. Leases run only while this node could have heard their heartbeats.
 * worker.L3. An attempt ends as never begun only if its worker is known not to have it. worker.L4. A report that is
 * sent again has no further effect. worker.L5. The polls of a worker that misses heartbeats are ended, so that it
 * gets neither new jobs nor those that it is about to lose. worker.L6. The silence of a worker counts against a job
 * only if the worker was there to receive it, and its process had no other. worker.L7. While a large answer is on its
 * way to a worker that sends heartbeats, neither the leases nor the time-outs of its attempts run. Heartbeats also keep the
 * leases of any other answer that their worker hasn't read yet, so that it can give the attempts back as never begun.
 * @module
 */
import { cancelInMs } from "../../actors/job/deadlines/cancel_time.ts";
import type { WorkerHandler, WorkerKey } from "../../actors/declaration/worker_handler.ts";
import { refusedWaits, suspension } from "../../actors/job/attempt/suspension.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import { SubmissionRefused } from "../../actors/job/submitting/submit_call.ts";
import type { WaitReport, WaitRequest } from "../../actors/job/attempt/waits.ts";
import type { Execution } from "../attempts_driver.ts";
import { tryKeyOf } from "../history.ts";
import type { Slots } from "../slots.ts";
import {
  type AttemptKey,
  type AttemptOrder,
  type AttemptOutcome,
  type AttemptReports,
  type OrderedStopReason,
} from "../../actors/job/attempt/attempt.ts";
import type { JobReply } from "../../actors/job/messages.ts";
import { rulesInForce } from "../../actors/job/retry_policy.ts";
import { withoutInput } from "../../actors/job/start.ts";
import type { AssignedWorker } from "../../actors/job/state.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import type { AttemptHooks } from "./attempt_hooks.ts";
import { ANSWER_CHARS_MAX, GRACE_MS, heartbeatMsOf, TRANSFER_CHARS_PER_MS_MIN } from "./limits.ts";
import type { Neighbours } from "./neighbours_driver.ts";
import {
  type EndAnswer,
  type HandedAttempt,
  handedAttemptOf,
  handlerOf,
  hasOldLibrary,
  type Report,
  type Verdict,
  workerToken,
} from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";
import type { Trial } from "./trials_driver.ts";
import {
  exceededAfter,
  isProgress,
  limitsOf,
  type TimeLimits,
  timeoutError,
  timesOutAtMs,
} from "../../actors/job/attempt/time_limits.ts";
import { defaultIdleTimeoutOf, restartsTimeouts } from "./worker_defaults.ts";

/** The size that is assumed for another node's answer, without the attempt's own history. */
const UNKNOWN_ANSWER_CHARS = ANSWER_CHARS_MAX + 2 * VALUE_BYTES_MAX;

/** Heartbeats keep the attempts of an unread answer for so many leases. Libraries give a poll up sooner, if they can. */
const UNREAD_LEASES_MAX = 5;

const OK: Verdict = { verdict: "ok" };
const NOT_CANCELLED: Verdict = {
  verdict: "refused",
  message: "the job was not cancelled: report cancelled only after a stop order with that reason",
};

function neverBegan(message: string): Extract<AttemptOutcome, { kind: "interrupted" }> {
  return { kind: "interrupted", error: { name: "AttemptInterrupted", message }, begun: false };
}

export const NOT_RECEIVED = neverBegan(
  "its worker never received the attempt, or too late. Check that the worker isn't blocked, " +
    "and its connection; for large jobs, upgrade its library or give it a longer lease",
);
export const NOT_READY = neverBegan(
  "its worker's poll ended before the job and its steps were read; check the store's speed",
);
export const NO_MEMORY = neverBegan(
  "the node had no memory free to send its steps; raise node.memoryBudgetMiB",
);
export const SURPLUS: AttemptOutcome = {
  ...neverBegan("the answer to its worker had no room for it"),
  isSurplus: true,
};

/** Frees the attempt's slot here and ends its span. Its job refuses it (worker.L1). */
export const TAKEN_OVER: AttemptOutcome = {
  kind: "interrupted",
  error: { name: "AttemptInterrupted", message: "this node no longer supervises the attempt" },
};

/** A verdict; null: this node doesn't supervise the attempt. */
export type LocalVerdict = Verdict | null;

/** Takes the verdict on a report: once, at once or later. */
export type OnVerdict = (verdict: LocalVerdict) => void;

/** How the attempts of a take were handed out. */
export interface Handout {
  readonly workerId: string;
  /** Their poll had waited, so its worker may have gone before. */
  readonly isOld: boolean;
  /** The size of all of them, with any padding. */
  readonly chars: number;
  readonly isPadded: boolean;
  /** Monotonic, ms. */
  readonly atMs: number;
  /** The node that has the poll, and sends the answer. */
  readonly via: InstanceId;
  /** The other nodes of the cluster at that time. */
  readonly nodes: readonly InstanceId[];
}

/** What the leases of a node share. */
export interface LeaseHost {
  readonly clock: Clock;
  readonly slots: Slots;
  readonly supervisor: InstanceId;
  readonly registry: WorkerRegistry;
  readonly neighbours: Pick<Neighbours, "endedUnreported" | "wasAlone">;
  hooks: AttemptHooks | undefined;
  reports: AttemptReports;
  /** A lease has run out. */
  readonly onLoss: () => void;
  /** A worker has shown that it has this attempt's large input. */
  readonly inputReceived: (key: AttemptKey) => void;
  /** A worker has shown whether the answer with this attempt has reached it. */
  readonly answerEnded: (lease: Lease, handout: Handout, hasArrived: boolean) => void;
  /** A lease has begun to run. */
  readonly held: () => void;
  /** The job has handled the attempt's end. `answer`: that end came from its worker, and was stored. */
  readonly gone: (lease: Lease, answer: EndAnswer | undefined) => void;
}

/** What the attempts of one lane in one take have in common. */
export interface LeaseTerms {
  readonly worker: AssignedWorker;
  readonly lane: string;
  readonly queue: string;
  /** Undefined: the attempt is taken over from another node. */
  readonly takeId: string | undefined;
  /** Called once for each: when it is due and its steps are known to be readable, or it has ended before. */
  readonly ready: (attempt?: HandedAttempt) => void;
  readonly trial?: Pick<Trial, "heard" | "end"> | undefined;
}

export class Lease implements Execution {
  /** As the worker has it. */
  readonly token: string;
  readonly slots: Slots;
  readonly supervisor: InstanceId;
  state: "started" | "taking-over" | "held" | "ending";
  /** Wall clock, ms. */
  startedAtMs = 0;
  /** False while it waits for the rest of its take: its lease doesn't run yet. */
  isHandedOut: boolean;
  /** The worker has shown that it has the attempt. */
  isReceived = false;
  hasWaitedForTakeover = false;
  stop:
    | { readonly reason: "cancelled" | "timeout"; readonly deadline?: true; sinceMs: number }
    | undefined;
  readonly #host: LeaseHost;
  #isReady = false;
  /** When the lease began or was last renewed (monotonic, ms). */
  #renewedMs = 0;
  /** When the other nodes are asked for its worker's heartbeat, unless that comes (monotonic, ms). */
  #inquireAtMs = Infinity;
  /** Until when its answer may be unread or on its way (monotonic, ms). */
  #awaitedUntilMs = -Infinity;
  /** A write that comes until then may have been sent to the node that had the attempt before (monotonic, ms). */
  #resentUntilMs = -Infinity;
  /** When its answer was last known to be on its way (wall clock, ms). Absent: the answer is small. */
  #transfer: { seenAtMs: number } | undefined;
  /** The latest that it may have reported a step, a checkpoint, a cursor or its progress (wall clock, ms). */
  #progressAtMs = 0;
  /** Heartbeats that were missed in a row, at the last look. */
  #missed = 0;
  /** Absent: not yet, or by another node. */
  #handout: Handout | undefined;
  #knownHandler: WorkerHandler | undefined;
  /** The highest `seq` of each kind of report and each cursor, and the writes that a repeated report waits for (worker.L4). */
  #seqs: Record<string, number> | undefined;
  #writes: Map<string, Promise<LocalVerdict>> | undefined;
  /** The verdicts on its latest requests about waits, by `seq`, for repetitions of those. */
  #asked: Map<number, Promise<LocalVerdict>> | undefined;
  /** The end that came from its worker, if one did. */
  #reportedEnd: AttemptOutcome["kind"] | undefined;
  #onEnded: OnVerdict[] | undefined;

  constructor(public order: AttemptOrder, readonly terms: LeaseTerms, host: LeaseHost) {
    this.token = workerToken(order.key);
    this.slots = host.slots;
    this.supervisor = host.supervisor;
    this.#host = host;
    this.isHandedOut = terms.takeId === undefined;
    this.state = this.isHandedOut ? "taking-over" : "started";
  }

  get hasReportedEnd(): boolean {
    return this.#reportedEnd !== undefined;
  }

  /** Tells whether a heartbeat has shown already that the worker won't get the attempt (worker.L3). */
  get isKnownLost(): boolean {
    const { id, poll } = this.terms.worker;
    const { finishedPoll, held } = this.#host.registry.heartbeatOf(id);
    return poll <= finishedPoll && !held.includes(this.token);
  }

  /** Its steps have been read. It is handed out at its due time, never before. */
  run(order: AttemptOrder): void {
    const { clock, hooks } = this.#host;
    if (this.state === "ending") return;
    const nowMs = clock.wallMs();
    if (this.state === "started") {
      const earlyMs = order.notBeforeMs - nowMs;
      if (earlyMs > 0) return void clock.after(earlyMs, () => this.run(order));
      if (this.isKnownLost) return this.end(NOT_RECEIVED);
      if (nowMs > (order.cancelAtMs ?? Infinity)) return this.end({ kind: "cancelled" });
    }
    const isTakeover = this.state === "taking-over";
    // Steps are not kept, and a takeover is no late start, for metrics and traces.
    const kept = order.historyChars === undefined ? order : {
      ...order,
      steps: [],
      waits: undefined,
      journal: undefined,
      notBeforeMs: isTakeover ? nowMs : order.notBeforeMs,
    };
    this.order = hooks?.began(kept) ?? kept;
    if (isTakeover) {
      this.#progressAtMs = nowMs;
      return this.#tellReady();
    }
    this.startedAtMs = nowMs;
    this.state = "held";
    const [firstStep] = order.steps;
    this.#tellReady(
      this.#handedAttempt({ hasSteps: firstStep !== undefined, journal: order.journal }),
    );
    this.order = withoutInput(this.order);
  }

  /** `drain`: the job has refused a write of this node (worker.L1). */
  abort(_token: string, reason: OrderedStopReason): void {
    if (reason === "drain") this.end(TAKEN_OVER);
    else if (this.state === "started") this.end({ kind: "cancelled" });
    else {
      const sinceMs = this.#host.clock.monotonicMs();
      this.stop ??= {
        reason: "cancelled",
        sinceMs,
        ...(reason === "deadline" && { deadline: true }),
      };
    }
  }

  /** It may also have ended while its steps were read. */
  ended(): void {
    if (this.state !== "ending") this.#close({ mayRun: this.state !== "started" });
  }

  acknowledged(reply: JobReply | undefined): void {
    const answer = reply?.kind === "done" ? this.#answerTo(reply) : undefined;
    this.#host.gone(this, this.hasReportedEnd ? answer : undefined);
    const verdict: LocalVerdict = answer === undefined ? null : { verdict: "ok", ...answer };
    for (const act of this.#onEnded ?? []) act(verdict);
  }

  /** Calls `act` when the job has handled the end of this attempt, which is ending. */
  whenEnded(act: OnVerdict): void {
    if (this.#onEnded === undefined) this.#onEnded = [act];
    else this.#onEnded.push(act);
  }

  /** Its lease runs from now on. `handout`: by this node. */
  hold(nowMs: number, handout?: Handout): void {
    if (this.state === "taking-over") this.#resentUntilMs = nowMs + this.terms.worker.leaseMs;
    this.state = "held";
    this.isHandedOut = true;
    this.#handout = handout;
    this.#renewedMs = nowMs;
    this.#inquireAtMs = handout === undefined ? nowMs : nowMs + this.#overdueMs;
    const chars = handout?.chars ?? UNKNOWN_ANSWER_CHARS + (this.order.historyChars ?? 0);
    if (chars > SMALL_BYTES) this.#transfer = { seenAtMs: 0 };
    const unreadMs = UNREAD_LEASES_MAX * this.terms.worker.leaseMs;
    this.#awaitedUntilMs = nowMs + Math.max(unreadMs, chars / TRANSFER_CHARS_PER_MS_MIN);
    this.#host.held();
  }

  /** At this time its worker was still reading the answer to its poll (worker.L7). */
  awaited(heardMs: number): void {
    if (!this.isReceived && heardMs <= this.#awaitedUntilMs) this.extend(heardMs);
  }

  /** Renews the lease without taking the attempt for received, so it can still end as never begun. */
  extend(heardMs: number): void {
    this.#renewedMs = Math.max(this.#renewedMs, heardMs);
    if (this.isReceived || this.#transfer === undefined) return;
    this.#transfer.seenAtMs = this.#host.clock.wallMs();
    if (this.stop?.reason === "timeout") this.stop = undefined;
  }

  /** Its worker has finished the poll without it. */
  missed(): void {
    if (this.#handout !== undefined) this.#host.answerEnded(this, this.#handout, false);
    this.end(NOT_RECEIVED);
  }

  /** Its worker was heard at this time. */
  renew(heardMs: number): void {
    if (!this.isReceived && this.#handout) this.#host.answerEnded(this, this.#handout, true);
    if (!this.isReceived && this.order.hadLargeInput) this.#host.inputReceived(this.order.key);
    // It may have arrived only now. But one that was taken over may have run for long, unless it was seen on its way.
    if (this.#handout !== undefined || this.#transfer?.seenAtMs) this.extend(heardMs);
    this.isReceived = true;
    this.terms.trial?.heard(false);
    this.#renewedMs = Math.max(this.#renewedMs, heardMs);
    this.#inquireAtMs = this.#renewedMs + this.#overdueMs;
  }

  /** True after a takeover, and then once for each heartbeat that is overdue (worker.HB2). */
  needsInquiry(nowMs: number): boolean {
    if (this.state !== "held" || nowMs < this.#inquireAtMs) return false;
    this.#inquireAtMs = nowMs + heartbeatMsOf(this.terms.worker.leaseMs);
    return true;
  }

  /** A batch's requests about waits begin with this one, so the worker has the verdicts on earlier ones. */
  asksFrom(seq: number): void {
    for (const known of this.#asked?.keys() ?? []) if (known < seq) this.#asked?.delete(known);
  }

  /** Applies a report of its worker while it is held. */
  report(report: Report, key: WorkerKey, answer: OnVerdict): void {
    const { clock, reports } = this.#host;
    const attempt = this.order.key;
    const isWrite = report.kind === "step" || report.kind === "checkpoint" ||
      report.kind === "wait";
    if (isWrite && clock.monotonicMs() <= this.#resentUntilMs) this.hasWaitedForTakeover = true;
    if (isProgress(report.kind === "wait" ? report.request : report)) this.#noteProgress();
    switch (report.kind) {
      case "end":
        return this.#endAsReported(report, key, answer);
      case "progress":
        if (this.#isNew(report)) reports.progress(attempt, report.percent);
        return answer(OK);
      case "status":
        if (this.#isNew(report)) {
          reports.news(attempt, { status: report.value, beforeError: report.beforeError });
        }
        return answer(OK);
      case "begun":
        if (this.#isNew(report)) reports.news(attempt, { begun: report.steps });
        return answer(OK);
      case "cooldown":
        if (this.#isNew(report)) {
          reports.news(attempt, { cooldowns: { [report.pause]: report.untilMs } });
        }
        return answer(OK);
      case "log":
        if (this.#isNew(report)) reports.log(attempt, report.lines);
        return answer(OK);
      case "checkpoint": {
        if (this.#isNew(report)) this.#writes?.delete("checkpoint");
        const { value, final, note } = report;
        const write = () => reports.checkpoint(attempt, value, { final, note });
        return void this.#write("checkpoint", write).then(answer);
      }
      case "step": {
        const [name, result, turn, effects] = report.step;
        const write = () => reports.step(attempt, name, result, turn, effects, report.times);
        return void this.#write(tryKeyOf(report.step), write).then(answer);
      }
      case "wait": {
        const { seq, request } = report;
        if (seq === undefined) return void this.#askAboutWaits(request, key).then(answer);
        const asked = this.#asked ??= new Map<number, Promise<LocalVerdict>>();
        const isOldCursor = request.kind === "cursor" &&
          !this.#isNew({ kind: `cursor ${request.turn} ${request.name}`, seq });
        if (isOldCursor && !asked.has(seq)) return answer(OK);
        const verdict = asked.getOrInsertComputed(seq, () => this.#askAboutWaits(request, key));
        return void verdict.then(answer);
      }
      case "submit":
        return answer(this.#checkCall({ ...report, key }));
    }
  }

  end(outcome: AttemptOutcome): void {
    if (this.state === "ending") return;
    const mayHaveBegun = outcome.kind !== "interrupted" || outcome.begun !== false;
    this.#close({ mayRun: !this.hasReportedEnd && mayHaveBegun });
    const hasFailed = outcome.kind === "error" || outcome.kind === "timeout";
    const handler = hasFailed ? this.#handler : undefined;
    const retry = handler && rulesInForce(this.order, handler.retry);
    const worker = "rerun" in outcome && this.#host.registry.get(this.terms.worker.id)?.worker;
    const library = worker && hasOldLibrary(worker) && { hasOldLibrary: true } as const;
    this.#host.reports.ended(this.order.key, { ...outcome, ...(retry && { retry }), ...library });
  }

  /**
   * Ends the attempt or orders it to stop if its time is up; this node could not have heard the worker for `deafMs`.
   * Returns true once for each heartbeat's time, from the second missed one on, and when the lease has run out.
   */
  look({ nowMs, deafMs }: { nowMs: number; deafMs: number }): boolean {
    const { leaseMs } = this.terms.worker;
    this.#renewedMs = Math.min(nowMs, this.#renewedMs + deafMs); // (worker.L2)
    if (nowMs - this.#renewedMs >= leaseMs) void this.#expire();
    else this.#lookAtStop({ nowMs, deafMs });
    const missed = Math.floor((nowMs - this.#renewedMs) / heartbeatMsOf(leaseMs));
    const isNews = missed > this.#missed || this.state === "ending";
    this.#missed = missed;
    return missed >= 2 && isNews;
  }

  lost(why: string): Extract<AttemptOutcome, { kind: "lost" }> {
    const { id } = this.terms.worker;
    const host = this.#host.registry.get(id)?.worker.host;
    const message = `the attempt was lost: worker ${id}${host ? ` on ${host}` : ""} ${why}`;
    return { kind: "lost", error: { name: "AttemptLost", message } };
  }

  /** After a takeover it is known only from the worker's next request. */
  get #handler(): WorkerHandler | undefined {
    if (this.#knownHandler !== undefined) return this.#knownHandler;
    const worker = this.#host.registry.get(this.terms.worker.id)?.worker;
    return this.#knownHandler = worker && handlerOf(worker, this.order.name);
  }

  get #overdueMs(): number {
    return 1.5 * heartbeatMsOf(this.terms.worker.leaseMs);
  }

  /** The limits that it certainly has. The worker ends it at those by itself, unless it is blocked or of 0.10.0. */
  get #limits(): TimeLimits {
    const { timeoutMs = null, idleTimeoutMs } = this.#handler ?? {};
    const limits = limitsOf(this.order, { timeoutMs, idleTimeoutMs });
    if (limits.timeoutMs !== null || limits.idleTimeoutMs !== undefined) return limits;
    const idle = this.#defaultIdleTimeout;
    return idle?.isForAll ? { ...limits, idleTimeoutMs: idle.ms } : limits;
  }

  get #defaultIdleTimeout(): ReturnType<typeof defaultIdleTimeoutOf> {
    const worker = this.#host.registry.get(this.terms.worker.id)?.worker;
    return worker && this.#handler && defaultIdleTimeoutOf(worker);
  }

  /** Only a worker of 0.10.0 knows which handlers have its default timeout, and it ends the others in time by itself. */
  get #mayRestartTimeout(): boolean {
    const worker = this.#host.registry.get(this.terms.worker.id)?.worker;
    return this.order.timeoutMs === null && worker !== undefined && restartsTimeouts(worker);
  }

  #noteProgress(): void {
    this.#progressAtMs = this.#host.clock.wallMs();
    if (this.stop?.reason === "timeout" && !this.#hasTimedOut()) this.stop = undefined;
  }

  #hasTimedOut(): boolean {
    const progressMs = this.#progressAtMs;
    const startMs = Math.max(this.#timedFromMs, this.#mayRestartTimeout ? progressMs : 0);
    return this.#host.clock.wallMs() >= timesOutAtMs(this.#limits, { startMs, progressMs });
  }

  /** (worker.L7) */
  get #timedFromMs(): number {
    return this.#transfer?.seenAtMs || this.startedAtMs;
  }

  #tellReady(attempt?: HandedAttempt): void {
    if (this.#isReady) return;
    this.#isReady = true;
    this.terms.ready(attempt);
  }

  #handedAttempt(
    { hasSteps, journal }: { hasSteps: boolean; journal: AttemptOrder["journal"] },
  ): HandedAttempt {
    const { order, token, terms: { queue } } = this;
    let handed = handedAttemptOf(order, {
      token,
      queue,
      handler: this.#handler,
      hasSteps,
      journal,
    });
    if (order.cancelAtMs !== undefined) {
      handed = { ...handed, cancelInMs: cancelInMs(order.cancelAtMs, this.startedAtMs) };
    }
    return this.#mayRestartTimeout ? { ...handed, mayRestartTimeout: true } : handed;
  }

  /** Tells whether the report is later than all of its kind so far, and notes it (worker.L4). */
  #isNew({ kind, seq }: Pick<Report, "seq"> & { readonly kind: string }): boolean {
    if (seq === undefined) return true;
    const seqs = this.#seqs ??= {};
    if (seq <= (seqs[kind] ?? -1)) return false;
    seqs[kind] = seq;
    return true;
  }

  #write(name: string, write: () => Promise<number | void>): Promise<LocalVerdict> {
    const writes = this.#writes ??= new Map<string, Promise<LocalVerdict>>();
    const stored = (recoveredAttempts: number | void): Verdict =>
      recoveredAttempts ? { verdict: "ok", recoveredAttempts } : OK;
    const written = writes.get(name) ?? write().then(stored, (error: Error): LocalVerdict => {
      writes.delete(name);
      if (this.state === "ending") return null;
      const retryable = "retryable" in error && error.retryable === true;
      return { verdict: "refused", message: error.message, ...(retryable && { retryable }) };
    });
    writes.set(name, written);
    return written;
  }

  async #askAboutWaits(request: WaitRequest, key: WorkerKey): Promise<LocalVerdict> {
    const { hooks, reports } = this.#host;
    try {
      const checked = hooks?.checkWaits(this.order, request, key) ?? request;
      const { refusal, ...answer } = "kind" in checked
        ? await reports.wait(this.order.key, checked)
        : checked;
      if (refusal === undefined) return { verdict: "ok", ...answer };
      const { message, retryable } = refusal;
      return { verdict: "refused", message, ...(retryable && { retryable }) };
    } catch (error) {
      if (this.state === "ending") return null;
      return { verdict: "refused", message: (error as Error).message };
    }
  }

  #suspension(report: WaitReport, key: WorkerKey): AttemptOutcome {
    const request = { kind: "wait", ...report } as const;
    const checked = this.#host.hooks?.checkWaits(this.order, request, key) ?? request;
    return "kind" in checked ? suspension(checked as WaitReport) : refusedWaits(checked.refusal!);
  }

  #checkCall(call: Parameters<AttemptHooks["check"]>[1]): Verdict {
    const { hooks } = this.#host;
    try {
      if (hooks === undefined) throw new SubmissionRefused("this node takes no submissions");
      return { verdict: "ok", id: hooks.check(this.order, call) };
    } catch (error) {
      if (!(error instanceof SubmissionRefused)) throw error;
      const { message, retryable } = error;
      return { verdict: "refused", message, ...(retryable && { retryable }) };
    }
  }

  #endAsReported(
    { outcome, submitted: calls = [] }: Extract<Report, { kind: "end" }>,
    key: WorkerKey,
    answer: OnVerdict,
  ): void {
    // With a deadline, the worker has its own timer, and the job checks the time.
    const mayBeCancelled = this.stop?.reason === "cancelled" || this.order.cancelAtMs !== undefined;
    if (outcome.kind === "cancelled" && !mayBeCancelled) return answer(NOT_CANCELLED);
    this.#reportedEnd = outcome.kind;
    if (outcome.kind === "ok") this.terms.trial?.heard(true);
    this.whenEnded(answer);
    if (outcome.kind === "timeout") this.end(this.#timedOut());
    else if (outcome.kind === "interrupted" && outcome.waits !== undefined) {
      this.end(this.#suspension(outcome.waits, key));
    } else if (outcome.kind !== "ok" || calls.length === 0) this.end(outcome);
    else {
      const { result } = outcome;
      const checked = this.#host.hooks?.complete(this.order, { result, calls, key }) ?? outcome;
      this.end(checked.kind === "ok" ? { ...outcome, ...checked } : checked);
    }
  }

  #answerTo({ state, error, held }: EndAnswer): EndAnswer {
    if (state === undefined) return {};
    const isKnown = this.#reportedEnd === "error" || this.#reportedEnd === "timeout";
    return { state, ...(error && !isKnown && { error }), ...(held && { held }) };
  }

  /** The lease has run out (worker.L6). */
  async #expire(): Promise<void> {
    const { clock, neighbours, reports, onLoss } = this.#host;
    onLoss();
    const { terms: { worker: { id: workerId, leaseMs } }, order: { key }, startedAtMs } = this;
    const hint = this.#handout && this.#transfer && !this.isReceived
      ? `, and may not have received the answer of ${this.#handout.chars} characters`
      : "";
    const outcome = this.lost(`sent no heartbeat for ${leaseMs} ms${hint}`);
    const silentMs = clock.monotonicMs() - this.#renewedMs;
    const heardMs = this.isReceived ? clock.wallMs() - silentMs : startedAtMs;
    const leastMs = Math.max(0, Math.round(heardMs - startedAtMs));
    const ran = { leastMs, mostMs: leastMs + heartbeatMsOf(leaseMs) };
    this.#close({ mayRun: true });
    const silentAtMs = heardMs + 2 * heartbeatMsOf(leaseMs);
    const handout = this.#handout;
    const isToBlame = handout !== undefined && (this.isReceived || !handout.isOld) &&
      await neighbours.wasAlone(
        { workerId, jobId: key.jobId, atMs: startedAtMs, silentAtMs },
        handout.nodes,
      );
    reports.ended(key, { ...outcome, ran, ...(!isToBlame && { shared: true }) });
  }

  /** `mayRun`: the worker hasn't said that the handler has ended. */
  #close({ mayRun }: { mayRun: boolean }): void {
    const { clock, neighbours } = this.#host;
    const { terms: { worker: { id: workerId, leaseMs } }, order: { key: { jobId } } } = this;
    this.state = "ending";
    this.#tellReady();
    if (mayRun) neighbours.endedUnreported({ workerId, jobId, atMs: clock.wallMs() }, leaseMs);
    this.terms.trial?.end();
  }

  #lookAtStop({ nowMs, deafMs }: { nowMs: number; deafMs: number }): void {
    const { stop } = this;
    if (stop === undefined) {
      if (this.#hasTimedOut()) this.stop = { reason: "timeout", sinceMs: nowMs };
      return;
    }
    stop.sinceMs = Math.min(nowMs, stop.sinceMs + deafMs);
    const heartbeatMs = heartbeatMsOf(this.terms.worker.leaseMs);
    if (nowMs - stop.sinceMs < (this.#handler?.graceMs ?? GRACE_MS) + 2 * heartbeatMs) return;
    // A worker that died before the time-out would make it a failure of all its jobs (worker.L6).
    if (stop.reason === "timeout" && this.#renewedMs < stop.sinceMs) return;
    if (stop.reason === "timeout" && !this.isReceived) return; // (worker.L7)
    this.end(stop.reason === "timeout" ? this.#timedOut() : { kind: "cancelled" });
  }

  #timedOut(): AttemptOutcome {
    const known = this.#limits;
    const ofWorker = this.order.idleTimeoutMs ?? this.#handler?.idleTimeoutMs
      ? undefined
      : this.#defaultIdleTimeout;
    const limits: TimeLimits = ofWorker
      ? { ...known, idleTimeoutMs: ofWorker.ms, hasDefaultIdleTimeout: true }
      : known;
    if (exceededAfter(limits, this.#host.clock.wallMs() - this.startedAtMs) === "idle") {
      return { kind: "timeout", error: timeoutError(limits, "idle") };
    }
    const { timeoutMs } = limits;
    const bound = timeoutMs === null ? "" : ` of ${timeoutMs} ms`;
    const message = `the attempt ran longer than its time-out${bound}`;
    return { kind: "timeout", error: { name: "TimeoutError", message } };
  }
}
